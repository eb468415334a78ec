#!/usr/bin/env bash
# The one entry point for work on Marekvs.
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'TEXT'
usage: ./dev.sh COMMAND [ARGUMENT...]

  build            build everything
  test [PROJECT]   run all tests, or those of tests/PROJECT; what follows goes to the test runner
  test quick       run what needs no other process and no network
  run              build and start a node; what follows goes to the node
  cluster [N]      build and start N nodes (3) on loopback that find each other; Ctrl-C stops them
  demo             start three nodes, write on both sides of an outage, and show the merged result
  format           check the format of the code, as the build server does
  compat [UNIT]    run units of Redis's own test suite, all or those named; tests/compat/README.md says more
  sim [SEED [KEY]] simulate whole clusters: many seeds, those from FIRST-LAST, or one with its trace, and that of a key
  soak MINUTES     five real nodes under load and faults, with a checker (as root); without MINUTES it says more
  upgrade COMMIT   upgrade real clusters from that commit node by node under load, with the same checker
  docs             regenerate docs/commands.md and docs/settings.md
  pack             make packages, archives and the image; lists what there is
  bench            run a benchmark, such as "bench sustained" or "bench cluster"; without a name, list them
TEXT
}

# Nodes 1 to N: clients on 7001 and so on, data in a temporary directory that goes with them.
run_cluster() {
  local count=$1 root pids=() node
  dotnet build -c Release --nologo -v q host
  root=$(mktemp -d)
  trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$root"' EXIT
  for ((node = 1; node <= count; node++)); do
    MAREKVS_CLUSTER=gossip MAREKVS_NODE_ID=$node MAREKVS_DATA_DIR=$root/$node \
      MAREKVS_RESP_ADDR=127.0.0.1:$((7000 + node)) MAREKVS_HTTP_ADDR=127.0.0.1:$((9120 + node)) \
      MAREKVS_GOSSIP_ADDR=127.0.0.1:$((7945 + node)) MAREKVS_MESH_ADDR=127.0.0.1:$((7372 + node)) \
      MAREKVS_SEEDS=127.0.0.1:7946 \
      dotnet exec artifacts/bin/Marekvs.Host/release/Marekvs.Host.dll >"$root/$node.log" 2>&1 &
    pids+=($!)
    echo "node $node: clients 127.0.0.1:$((7000 + node)), http://127.0.0.1:$((9120 + node)), log $root/$node.log"
  done
  wait
}

# Engine, modules, host and what they are made of, each within its test's process, two at a time: the processes are short
# and many, so their code is compiled quickly rather than well, and files lie in memory where there is room.
run_quick_tests() {
  local logs status=0 lane lanes=() room
  dotnet build -c Release --nologo -v q tests/quick.slnf
  logs=$(mktemp -d)
  trap 'rm -rf "$logs"' RETURN
  export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_gcConcurrent=0
  room=$(df --output=avail /dev/shm 2>/dev/null | tail -n 1) || room=0
  if ((room > 2000000)); then
    export TMPDIR=/dev/shm
  fi
  run_quick_projects Storage.Engine Abstractions Lua >"$logs/1" 2>&1 -- "$@" &
  lanes+=($!)
  run_quick_projects Host Modules >"$logs/2" 2>&1 -- "$@" &
  lanes+=($!)
  for lane in 1 2; do
    wait "${lanes[lane - 1]}" || status=1
    cat "$logs/$lane"
  done
  return "$status"
}

# run_quick_projects NAME... -- ARGUMENT...
run_quick_projects() {
  local name names=() status=0
  while [[ $1 != -- ]]; do
    names+=("$1")
    shift
  done
  shift
  for name in "${names[@]}"; do
    dotnet exec "artifacts/bin/Marekvs.$name.Tests/release/Marekvs.$name.Tests.dll" \
      --filter "TestCategory!=redis-server&TestCategory!=long" "$@" || status=1
  done
  return "$status"
}

command=${1:-}
shift || true
case "$command" in
  build) dotnet build -c Release "$@" ;;
  test)
    if (($# > 0)); then
      project=$1
      shift
      if [[ $project == quick ]]; then
        run_quick_tests "$@"
        exit
      fi
      dotnet run -c Release --project "tests/$project" -- "$@"
    else
      dotnet test -c Release
    fi
    ;;
  run) dotnet run -c Release --project host -- "$@" ;;
  cluster) run_cluster "${1:-3}" ;;
  # The rest of the style is checked by every build.
  format) dotnet format whitespace --folder . --exclude artifacts --verify-no-changes "$@" ;;
  compat) dotnet run -c Release --project tests/compat -- suite "$@" ;;
  sim)
    export MAREKVS_TEST_LONG=1
    # Nodes keep a part each, unless MAREKVS_SIM_KIND names regions, or seeds in which they keep everything.
    variable=MAREKVS_OWNERSHIP_SEED one=ManySeeds_NothingIsLost many=ManySeeds_NothingIsLost
    if [[ ${MAREKVS_SIM_KIND:-} == regions ]]; then
      variable=MAREKVS_REGIONS_SEED one=ManySeeds_EveryRegion many=ManySeeds_EveryRegion
    elif [[ -n ${MAREKVS_SIM_KIND:-} ]]; then
      variable=MAREKVS_SIM_SEED one=OneSeed many=ManySeeds_Becomes
    fi
    if [[ ${1:-} == *-* ]]; then
      env "${variable}S=$1" dotnet run -c Release --project tests/simulation -- --filter "FullyQualifiedName~$many"
    elif (($# > 0)); then
      env "$variable=$1" "MAREKVS_SIM_KEY=${2:-}" dotnet run -c Release --project tests/simulation -- --filter "FullyQualifiedName~$one"
    else
      dotnet run -c Release --project tests/simulation -- --filter "FullyQualifiedName~ManySeeds"
    fi
    ;;
  demo) dotnet run -c Release --project tests/cluster -- demo ;;
  soak | upgrade) dotnet run -c Release --project tests/cluster -- "$command" "$@" ;;
  docs) dotnet run -c Release --project tests/compat -- docs ;;
  pack) deploy/packaging/pack.sh "$@" ;;
  bench) dotnet run -c Release --project tests/benchmarks -- "$@" ;;
  *)
    usage
    exit 2
    ;;
esac
