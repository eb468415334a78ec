#!/usr/bin/env bash
# usage: test.sh DIST VERSION SYSTEM [WHAT...]
# Installs what pack.sh has made as its users would, but in a temporary folder, and asks each node for some work.
set -euo pipefail
dist=$1 version=$2 system=$3
shift 3
work=$(mktemp -d)
node=
trap '[[ -z $node ]] || kill -9 "$node" || true; rm -rf "$work"' EXIT
chmod 755 "$work"
cd "$work"
export MAREKVS_RESP_ADDR=127.0.0.1:0 MAREKVS_HTTP_ADDR=127.0.0.1:0

expect() {
  [[ $2 == *"$1"* ]] || {
    echo "expected \"$1\" in: $2" >&2
    exit 1
  }
}

# Runs a command that starts a node, twice: the second node finds what the first was told.
try_node() {
  local run line port http began log
  for run in 1 2; do
    began=${EPOCHREALTIME/[.,]/} log=
    exec 3< <(ulimit -Sn 1024 && exec "$@" 2>&1)
    node=$!
    while [[ $log != *'Ready with'* ]] && read -r -t 120 -u 3 line; do
      log+=$line$'\n'
      [[ $line != *'RESP on'* ]] || port=${line##*:}
      [[ $line != *'HTTP on'* ]] || http=http://127.0.0.1:${line##*:}
    done
    expect 'Ready with' "$log"
    echo "$what: ready after $(((${EPOCHREALTIME/[.,]/} - began) / 1000)) ms," \
      "$(awk '/VmRSS/ { print int($2 / 1024) }' "/proc/$node/status") MB"
    expect "$(ulimit -Hn)" "$(awk '/open files/ { print $4 }' "/proc/$node/limits")"
    expect "run $run" "$(redis-cli -p "$port" EVAL "return 'run ' .. redis.call('INCR', KEYS[1])" 1 runs)"
    expect 'redis_version' "$(redis-cli -p "$port" INFO everything)"
    expect '<title>Marekvs' "$(curl -s "$http/")"
    expect '[' "$(curl -s "$http/console/history")"
    expect '"serving"' "$(curl -s "$http/status")"
    expect 'marekvs_keys 1' "$(curl -s "$http/metrics")"
    kill "$node"
    expect 'Stopped' "$(cat <&3)"
    node=
  done
}

try_archive() {
  tar -xzf "$dist/marekvs-$version-$system.tar.gz"
  try_node "marekvs-$version-$system/marekvs"
}

try_deb() {
  dpkg-deb -x "$dist/marekvs_${version}_$(dpkg --print-architecture).deb" .
  expect 'MAREKVS' "$(zcat usr/share/man/man1/marekvs.1.gz)"
  try_node usr/bin/marekvs --config etc/marekvs/modules.json
}

# As a container has it: the layers read-only, a volume, /proc and two devices, and a user without rights.
try_image() {
  local layer
  tar -xzf "$dist/marekvs-$version-image.tar.gz"
  mkdir -p root/{proc,dev}
  for layer in $(sed 's/.*"Layers":\[\([^]]*\).*/\1/; s/[",]/ /g' manifest.json); do
    tar -xf "$layer" -C root
  done
  touch root/dev/{null,urandom}
  MAREKVS_DATA_DIR=/data DOTNET_EnableDiagnostics=0 try_node unshare --mount sh -ec '
    mount --bind root root
    mount --bind root/data root/data
    for path in proc dev/null dev/urandom; do mount --rbind "/$path" "root/$path"; done
    mount -o remount,bind,ro root
    exec chroot --userspec 65532:65532 root /app/marekvs'
}

try_native() {
  version=$version-native try_archive
}

try_native-image() {
  version=$version-native try_image
}

try_nuget() {
  dotnet tool install marekvs --version "$version" --source "$dist" --tool-path tools
  try_node tools/marekvs
  dotnet new install "$dist/Marekvs.Templates.$version.nupkg" --debug:custom-hive "$PWD/hive" >/dev/null
  dotnet new marekvs-module -n Baskets --debug:custom-hive "$PWD/hive"
  PATH=$PWD/tools:$PATH
  cd Baskets
  dotnet test -p:RestoreAdditionalProjectSources="$dist" -p:RestorePackagesPath="$work/packages"
}

(($# > 0)) || set -- nuget archive deb image native native-image
for what; do
  mkdir "$work/$what"
  cd "$work/$what"
  "try_$what"
done
