#!/usr/bin/env bash
# usage: fetch-suite.sh DIRECTORY [VERSION | newest]
# Puts the source of Redis (7.0.15 unless told), as Debian publishes it, into DIRECTORY, unless it is there already, and
# prints its path. The newest is looked for in testing and unstable as well, and lies in DIRECTORY/newest.
#
# Neither root nor a deb-src line is needed: apt works on directories of its own, and its source lines are the
# machine's deb lines, reworded. It checks signatures and hashes as always.
set -euo pipefail
version=${2:-7.0.15}
target=$1
archive=redis_$version.orig.tar.gz
if [[ $version == newest ]]; then
  target=$1/newest
  archive='redis_*.orig.tar.gz'
fi
mkdir -p "$target"
target=$(cd "$target" && pwd)

# Prints the path of the archive in a directory, or fails.
find_archive() {
  find "$1" -maxdepth 1 -name "$archive" | sort -V | tail -n 1 | grep .
}

find_archive "$target" && exit

work=$(mktemp -d "$target/fetch.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{sources,lists/partial,cache/archives/partial,download}

for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list; do
  if [[ -f $file ]]; then
    sed -nE 's/^deb(-src)?([[:space:]])/deb-src\2/p' "$file" | sort -u >>"$work/sources/all.list"
  fi
done
for file in /etc/apt/sources.list.d/*.sources; do
  if [[ -f $file ]]; then
    sed -E 's/^Types:.*/Types: deb-src/' "$file" >"$work/sources/$(basename "$file")"
  fi
done

options=(
  -o Dir::Etc::sourcelist=/dev/null -o Dir::Etc::sourceparts="$work/sources"
  -o Dir::State::lists="$work/lists" -o Dir::Cache="$work/cache"
  -o APT::Sandbox::User="$(id -un)" -o Debug::NoLocking=1
)
if [[ $version == newest ]]; then
  apt-get "${options[@]}" indextargets --no-release-info --format '$(REPO_URI)' | sort -u | while read -r uri; do
    for suite in testing unstable; do
      echo "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $uri $suite main"
    done
  done >"$work/later"
  mv "$work/later" "$work/sources/later.list"
fi

cd "$work/download"
{
  # Repositories without sources make update fail; what counts is whether the next command finds Redis.
  apt-get "${options[@]}" -q update || true
  apt-get "${options[@]}" -q source --download-only --tar-only redis
} >"$work/log" 2>&1 || true

if ! found=$(find_archive .); then
  cat "$work/log" >&2
  echo "The source of Redis cannot be had from this machine's Debian archives:" \
    "$(ls redis_*.orig.tar.* 2>/dev/null || echo "no version at all") instead of $archive." >&2
  echo "Put $archive into $target by hand to run without them." >&2
  exit 1
fi
mv "$found" "$target"
find_archive "$target"
