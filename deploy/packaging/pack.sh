#!/usr/bin/env bash
# Makes what people install, in artifacts/dist.
set -euo pipefail
cd "$(dirname "$0")/../.."
umask 022

usage() {
  cat <<'TEXT'
usage: ./dev.sh pack WHAT

  nuget              the tool, the embedded node, and for module authors the abstractions, Marekvs.Testing and a template
  archive [SYSTEM]   the program with .NET, for this machine or for linux-x64, linux-arm64, linux-musl-x64, win-x64, osx-arm64
  deb                a Debian package for this machine
  image              an image from scratch for this machine, with buildah, podman or docker
  native             an archive of the native build for this Linux machine, with clang or gcc: small, but loads no plugins
  native-image       an image of the native build
  operator           an image of the operator for Kubernetes
  test [WHAT...]     installs what was made in temporary folders, and asks its node; as root
TEXT
}

version=$(sed -n 's|.*<Version>\(.*\)</Version>|\1|p' Directory.Build.props)
this_system=$(dotnet msbuild host -getProperty:NETCoreSdkPortableRuntimeIdentifier)
dist=$PWD/artifacts/dist
stage=$PWD/artifacts/stage
mkdir -p "$dist"
rm -rf "$stage"

fail() {
  echo "$1" >&2
  exit 1
}

# Both take SYSTEM FOLDER.
publish_usual() {
  local suffix=
  [[ $1 != win-* ]] || suffix=.exe
  dotnet publish host -c Release --nologo -v q -r "$1" --self-contained -o "$2"
  mv "$2/Marekvs.Host$suffix" "$2/marekvs$suffix"
  chmod -R u=rwX,go=rX "$2"
}

publish_native() {
  local made=artifacts/publish/native library=librocksdb.so
  [[ $1 == linux-* ]] || fail "the native build is made on Linux"
  [[ $1 != *-musl-* ]] || library=librocksdb-musl.so
  dotnet publish deploy/packaging/native -c Release --nologo -v q -o "$made"
  install -D "$made/Marekvs.Native" "$2/marekvs"
  install -m 644 -t "$2" "$made/$library" modules.json
}

publish_operator() {
  dotnet publish deploy/operator/src -c Release --nologo -v q -r "$1" --self-contained -o "$2"
  chmod -R u=rwX,go=rX "$2"
}

make_archive() {
  local name=marekvs-$tag-$1
  "$publish" "$1" "$stage/$name"
  cp -r README.md CHANGELOG.md docs "$stage/$name"
  if [[ $1 == win-* ]]; then
    (cd "$stage" && zip -qr - "$name") >"$dist/$name.zip"
  else
    tar -czf "$dist/$name.tar.gz" -C "$stage" --owner 0 --group 0 "$name"
  fi
}

make_deb() {
  local program=$stage/usr/lib/marekvs share=$stage/usr/share
  publish_usual "$this_system" "$program"
  install -D -m 640 modules.json "$stage/etc/marekvs/modules.json"
  install -D -m 644 -t "$stage/usr/lib/systemd/system" deploy/packaging/debian/marekvs.service
  install -D -t "$stage/DEBIAN" deploy/packaging/debian/{postinst,prerm,postrm}
  mkdir -p "$stage/usr/bin" "$share"/{doc/marekvs,man/man1,bash-completion/completions}
  ln -s ../lib/marekvs/marekvs "$stage/usr/bin/marekvs"
  cp -r README.md CHANGELOG.md docs "$share/doc/marekvs"
  "$program/marekvs" --man | gzip -9n >"$share/man/man1/marekvs.1.gz"
  "$program/marekvs" --completion bash >"$share/bash-completion/completions/marekvs"
  echo /etc/marekvs/modules.json >"$stage/DEBIAN/conffiles"
  {
    cat deploy/packaging/debian/control
    echo "Version: $version"
    echo "Architecture: $(dpkg --print-architecture)"
    echo "Installed-Size: $(du -sk "$stage" | cut -f 1)"
    echo "Maintainer: $(git log -1 --format='%cn <%ce>')"
  } >"$stage/DEBIAN/control"
  dpkg-deb --root-owner-group -Zgzip --build "$stage" "$dist"
}

# make_image [NAME DOCKERFILE]
make_image() {
  local builder name=${1:-marekvs}
  builder=$(command -v buildah || command -v podman || command -v docker) || fail "an image takes buildah, podman or docker"
  "$publish" "$this_system" "$stage/root/app"
  deploy/packaging/image/furnish.sh "$stage/root"
  mkdir "$stage/data"
  "$builder" build -q -f "${2:-deploy/packaging/image/Dockerfile}" -t "$name:$tag" "$stage"
  local archive=$dist/$name-$tag-image.tar
  rm -f "$archive"
  if [[ $builder == */buildah ]]; then
    buildah push -q "$name:$tag" "docker-archive:$archive:$name:$tag"
  else
    "$builder" save -o "$archive" "$name:$tag"
  fi
  gzip -f "$archive"
}

publish=publish_usual tag=$version
[[ ${1:-} != native* ]] || publish=publish_native tag=$version-native

case "${1:-}" in
  nuget)
    for project in host abstractions deploy/embedded tests/testing; do
      dotnet pack "$project" -c Release --nologo -v q -o "$dist" "${@:2}"
    done
    dotnet pack deploy/packaging/template -c Release --nologo -v q -o "$dist"
    ;;
  archive) make_archive "${2:-$this_system}" ;;
  deb) make_deb ;;
  native) make_archive "$this_system" ;;
  image | native-image) make_image ;;
  operator) publish=publish_operator make_image marekvs-operator deploy/operator/src/Dockerfile ;;
  test) exec deploy/packaging/test.sh "$dist" "$version" "$this_system" "${@:2}" ;;
  *)
    usage
    exit 2
    ;;
esac
ls -sh1 "$dist"
