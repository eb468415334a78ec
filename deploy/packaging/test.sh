#!/usr/bin/env bash
# usage: test.sh DIST VERSION SYSTEM [WHAT...]
# Installs what pack.sh has made as its users would, but in a temporary folder, and asks each node for some work.
set -euo pipefail
dist=$1 version=$2 system=$3
shift 3
work=$(mktemp -d)
node=
emulator=()
trap '[[ -z $node ]] || kill -9 "$node" || true; rm -rf "$work"' EXIT
chmod 755 "$work"
cd "$work"

# A node refuses to start with variables that it does not know, such as those of the other tests.
unset "${!MAREKVS_TEST_@}"
export MAREKVS_RESP_ADDR=127.0.0.1:0 MAREKVS_HTTP_ADDR=127.0.0.1:0 MAREKVS_SEGMENT=1mb

fail() {
  echo "$1" >&2
  [[ -z $node ]] || timeout 2 cat <&3 >&2 || true
  exit 1
}

expect() {
  [[ $2 == *"$1"* ]] || fail "expected \"$1\" in: $2"
}

# Writes 12 MB into journal segments of 1 MB. The checkpoints in between delete old segments.
roll_journal() {
  local key
  for key in {1..24}; do
    expect OK "$(head -c 500000 /dev/zero | redis-cli -p "$1" -x SET "large:$key")"
    ((key % 10 != 0)) || expect OK "$(redis-cli -p "$1" SAVE)"
  done
}

# Runs a command that starts a node, twice: the second node finds what the first was told.
try_node() {
  local run line port http began log key
  for run in 1 2; do
    began=${EPOCHREALTIME/[.,]/} log=
    exec 3< <(ulimit -Sn 1024 && exec "${emulator[@]}" "$@" 2>&1)
    node=$!
    while [[ $log != *'Ready with'* ]] && read -r -t 300 -u 3 line; do
      line=${line%$'\r'}
      log+=$line$'\n'
      [[ $line != *'RESP on'* ]] || port=${line##*:}
      [[ $line != *'HTTP on'* ]] || http=http://127.0.0.1:${line##*:}
    done
    expect 'Ready with' "$log"
    echo "$what: ready after $(((${EPOCHREALTIME/[.,]/} - began) / 1000)) ms," \
      "$(awk '/VmRSS/ { print int($2 / 1024) }' "/proc/$node/status") MB"
    expect "$(ulimit -Hn)" "$(awk '/open files/ { print $4 }' "/proc/$node/limits")"
    ((run == 2)) || roll_journal "$port"
    for key in {1..24}; do
      expect 500000 "$(redis-cli -p "$port" STRLEN "large:$key")"
    done
    expect "run $run" "$(redis-cli -p "$port" EVAL "return 'run ' .. redis.call('INCR', KEYS[1])" 1 runs)"
    expect 'redis_version' "$(redis-cli -p "$port" INFO everything)"
    expect '<title>Marekvs' "$(curl -s "$http/")"
    expect '[' "$(curl -s "$http/console/history")"
    expect '"serving"' "$(curl -s "$http/status")"
    expect 'marekvs_keys 25' "$(curl -s "$http/metrics")"
    if [[ $1 == *.exe ]]; then
      redis-cli -p "$port" SHUTDOWN
    else
      kill "$node"
    fi
    log=$(cat <&3)
    node=
    expect 'Stopped' "$log"
    [[ $log != *'Journal: cannot'* ]] || fail "$log"
  done
}

# Tests the archive for one system, or says what is missing to run it here.
try_system() {
  local what="$what $1" name=marekvs-$version-$1 emulator=() missing=
  local -x MAREKVS_DATA_DIR=data-$1
  case $system:$1 in
    "$1:$1") ;;
    linux-x64:win-x64)
      emulator=(wine)
      local -x WINEPREFIX=$work/wine WINEDEBUG=-all
      command -v wine >/dev/null || missing='wine'
      ;;
    linux-x64:linux-arm64)
      emulator=(qemu-aarch64)
      command -v qemu-aarch64 >/dev/null && [[ -e ${QEMU_LD_PREFIX:-}/lib/ld-linux-aarch64.so.1 ]] ||
        missing='qemu-user, libstdc++6:arm64 and libssl3:arm64'
      ;;
    *) missing="a $1 machine" ;;
  esac
  if [[ -n $missing ]]; then
    echo "$what: UNTESTED, needs $missing"
    return
  fi
  # The runtime crashes in both emulators while W^X maps its generated code twice.
  ((${#emulator[@]} == 0)) || local -x DOTNET_EnableWriteXorExecute=0 QEMU_CPU=neoverse-n1
  if [[ $1 == win-* ]]; then
    unzip -q "$dist/$name.zip"
    wineboot --init >/dev/null 2>&1
    try_node "$name/marekvs.exe"
    wineserver --wait
  else
    tar -xzf "$dist/$name.tar.gz"
    try_node "$name/marekvs"
  fi
  echo "$what: passed${emulator[*]:+ under ${emulator[*]}}"
}

try_archive() {
  local target found=
  for target in $(printf '%s\n' "$system" linux-x64 linux-arm64 linux-musl-x64 win-x64 osx-arm64 | sort -u); do
    if compgen -G "$dist/marekvs-$version-$target.*" >/dev/null; then
      found=yes
      try_system "$target"
    else
      echo "$what $target: UNTESTED, not packed"
    fi
  done
  [[ -n $found ]] || fail "there is no archive in $dist"
}

try_deb() {
  dpkg-deb -x "$dist/marekvs_${version}_$(dpkg --print-architecture).deb" .
  expect 'MAREKVS' "$(zcat usr/share/man/man1/marekvs.1.gz)"
  expect 'time-sync.target' "$(grep ^After= usr/lib/systemd/system/marekvs.service)"
  try_node usr/bin/marekvs --config etc/marekvs/modules.json
}

# As a container has it: the layers read-only, a volume, /proc and two devices, and a user without rights.
try_image() {
  local layer config
  tar -xzf "$dist/marekvs-$version-image.tar.gz"
  mkdir -p root/{proc,dev}
  for layer in $(sed 's/.*"Layers":\[\([^]]*\).*/\1/; s/[",]/ /g' manifest.json); do
    tar -xf "$layer" -C root
  done
  touch root/dev/{null,urandom}
  config=$(cat "$(sed 's/.*"Config":"\([^"]*\).*/\1/' manifest.json)")
  expect '"Entrypoint":["/app/tini","-s","--","/app/marekvs"]' "$config"
  expect '"TMPDIR=/data"' "$config"
  expect 'tini version' "$(chroot root /app/tini --version)"
  MAREKVS_DATA_DIR=/data DOTNET_EnableDiagnostics=0 try_node unshare --mount sh -ec '
    mount --bind root root
    mount --bind root/data root/data
    for path in proc dev/null dev/urandom; do mount --rbind "/$path" "root/$path"; done
    mount -o remount,bind,ro root
    exec chroot --userspec 65532:65532 root /app/marekvs'
}

try_native() {
  version=$version-native try_system "$system"
}

try_native-image() {
  version=$version-native try_image
}

try_nuget() {
  dotnet tool install marekvs --version "$version" --source "$dist" --tool-path tools
  try_node tools/marekvs
  dotnet new install "$dist/Marekvs.Templates.$version.nupkg" --debug:custom-hive "$PWD/hive" >/dev/null
  dotnet new marekvs-module -n Baskets --debug:custom-hive "$PWD/hive"
  cd Baskets

  # Its tests use Marekvs.Testing and the embedded node. Then the tool loads the module that they have built.
  dotnet test -p:RestoreAdditionalProjectSources="$dist" -p:RestorePackagesPath="$work/packages"
  expect 'is fine' "$(MAREKVS_MORE_PLUGINS=$PWD/plugins MAREKVS_MODULES=keys,scores ../tools/marekvs --check-config)"
}

(($# > 0)) || set -- nuget archive deb image native native-image
for what; do
  mkdir "$work/$what"
  cd "$work/$what"
  "try_$what"
done
