#!/usr/bin/env bash
# Unpacks the libraries of another architecture into a folder, for a cross build. It needs no root, and it leaves this
# machine's package database as it is. The folder has a dpkg database of its own, which tells the image and the .deb
# which package each library comes from. usage: sysroot.sh ARCHITECTURE FOLDER
set -euo pipefail
architecture=$1 root=$(realpath -m "$2")
packages=$("${BASH_SOURCE[0]%/*}/../packaging/prerequisites.sh" --list @libraries g++)
[ "$(cat "$root/packages.txt" 2>/dev/null)" != "$root $packages" ] || exit 0

die() { printf 'dev: %s\n' "$*" >&2; exit 1; }
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir -p "$scratch"/{lists/partial,archives/partial}
touch "$scratch/status"
apt=(apt-get -qq -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "Dir::State=$scratch"
  -o "Dir::State::status=$scratch/status" -o "Dir::Cache=$scratch" -o "APT::Sandbox::User=$(id -un)")
echo "dev: Downloading the libraries for $architecture." >&2
# One repository without this architecture must not stop the download.
"${apt[@]}" update 2>"$scratch/update.log" || true
"${apt[@]}" install --download-only --no-install-recommends $packages >&2 || { cat "$scratch/update.log" >&2
  die "apt could not download the libraries for $architecture. Debian's sources have them, but Ubuntu's default ones do not."; }

rm -rf "$root"
database=$root/var/lib/dpkg
mkdir -p "$database/info" "$root"/usr/{bin,lib,sbin}
ln -s usr/{bin,lib,sbin} "$root"
for file in "$scratch"/archives/*.deb; do
  name=$(dpkg-deb --field "$file" Package)
  dpkg-deb --fsys-tarfile "$file" | tar -xv --keep-directory-symlink --no-same-owner -C "$root" |
    sed -E 's,/$,,; s,^\.,,; s,^/lib/,/usr/lib/,' | while read -r path; do echo "$root$path"; done >"$database/info/$name.list"
  dpkg-deb --control "$file" "$scratch/control"
  for part in shlibs symbols; do [ ! -e "$scratch/control/$part" ] || mv "$scratch/control/$part" "$database/info/$name.$part"; done
  { dpkg-deb --field "$file" | grep -v '^Multi-Arch:'; printf 'Status: install ok installed\n\n'; } >>"$database/status"
done
# An absolute link would lead out of the folder.
find "$root" -lname '/*' -print0 | while IFS= read -rd '' link; do ln -sfnr "$root$(readlink "$link")" "$link"; done
echo "$root $packages" >"$root/packages.txt"
