#!/usr/bin/env bash
# Runs a compiler's command with the headers of precompiled.h, which saves two to five seconds for each batch.
#
# ./dev makes this ccache's prefix command, so it runs in the build directory and only after a cache miss. Neither
# ccache nor clang-tidy sees the precompiled header. Clones therefore share their objects, and the checks still find a
# missing #include.
set -euo pipefail
[[ $1 == *clang++* && -e build.ninja ]] || exec "$@"
root=$(realpath --relative-to=. "${BASH_SOURCE[0]%/*}/..")
# The compiler takes several percent less time with jemalloc and huge pages.
allocator=/usr/lib/$HOSTTYPE-linux-gnu/libjemalloc.so.2
faster=()
[ ! -e "$allocator" ] || faster=(env "LD_PRELOAD=$allocator" MALLOC_CONF=thp:always,dirty_decay_ms:-1)

# Clang accepts a precompiled header only with the options that it was made with.
options=() sections=() optimization=
for word in "$@"; do
  case $word in
    -O*) optimization=$word ;;
    -fno-sanitize=*) exec "$@" ;;
    -DMOLDAU_PRECOMPILE_TESTS) options+=("$word" -DGTEST_HAS_PTHREAD=1) ;;
    -f* | -std=* | --target=* | --sysroot=* | -W[a-z][a-z]* | -[DU]_FORTIFY_SOURCE* | -D_GLIBCXX_*) options+=("$word") ;;
    -DMOLDAU_PRECOMPILE_*) sections+=("$word") ;;
  esac
done

# Clang refuses a header when one of its inputs has changed, by an edit or by a package upgrade. The next command makes
# it again.
made=() use=()
is_stale() { [[ $errors =~ precompiled\ header|PCH\ file|AST\ file ]] && rm -f "${made[@]}"; }

# Clang compares times in whole seconds, so it could miss an edit of a file that changed while it was being read.
precompile() {
  local began=$EPOCHSECONDS
  errors=$("${faster[@]}" "$1" $optimization "${options[@]}" "${use[@]}" -I"$root" -isystem gen \
    -fpch-instantiate-templates -x c++-header "$root/cmake/precompiled.h" -o "$header" 2>&1) &&
    [ -z "$(find "$root" -name build -prune -o -name '*.h' -newermt "@$began" ! -newermt now -print -quit)" ]
}

# Each section is compiled on top of those before it. The common part has no macro, so -pthread takes its place.
mkdir -p precompiled
for section in -pthread "${sections[@]}"; do
  options+=("$section")
  read -r name _ < <(cksum <<<"$1 $optimization ${options[*]}")
  header=precompiled/$name.pch
  {
    flock 9
    ((${#made[@]} == 0)) || [ "$header" -nt "${made[-1]}" ] || rm -f "$header"
    [ -e "$header" ] || precompile "$1" || { is_stale || true; rm -f "$header"; exec "$@" 9>&-; }
  } 9>"$header.lock"
  made+=("$header")
  use=(-include-pch "$header" -Xclang -fmodules-validate-system-headers)
done

status=0
errors=$("${faster[@]}" "$@" "${use[@]}" 2>&1) || status=$?
if ((status != 0)) && is_stale; then exec "$@"; fi
[ -z "$errors" ] || printf '%s\n' "$errors" >&2
exit "$status"
