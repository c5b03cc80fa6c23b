#!/usr/bin/env bash
# Runs a compiler's command with the headers of precompiled.h, which saves about two seconds for each file.
#
# ./dev makes this ccache's prefix command, so it runs in the build directory and only after a cache miss. Neither
# ccache nor clang-tidy sees the precompiled header. Clones therefore share their objects, and the checks still find a
# missing #include.
set -euo pipefail
packages=/var/lib/dpkg/status
source=${BASH_SOURCE[0]%/*}/precompiled.h

# Clang accepts a precompiled header only with the options that it was made with. Programs have too few sources of
# their own to pay for another one.
options=() is_worth_it=
for word in "$@"; do
  case $word in
    -fPIC | -DGTEST_*) options+=("$word") is_worth_it=yes ;;
    -O* | -f* | -std=* | -pthread | -[DU]_FORTIFY_SOURCE*) options+=("$word") ;;
  esac
done
[[ $1 == *clang++* && -n $is_worth_it && -e $packages && -e build.ninja ]] || exec "$@"

read -r name _ < <(cksum <<<"$1 ${options[*]}")
header=$PWD/precompiled/$name.pch
is_current() { [[ $header -nt $source && $header -nt $packages ]]; }
if ! is_current; then
  mkdir -p precompiled
  {
    flock 9
    if ! is_current; then
      "$1" "${options[@]}" -fpch-instantiate-templates -x c++-header "$source" -o "$header.new"
      mv "$header.new" "$header"
    fi
  } 9>"$header.lock"
fi
exec "$@" -include-pch "$header"
