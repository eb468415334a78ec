#!/usr/bin/env bash
# The one entry point for work on Marekvs.
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'TEXT'
usage: ./dev.sh COMMAND [ARGUMENT...]

  build            build everything, with analyzers
  test [TIER]      run the tests up to a tier: quick (the default), integration or long; what follows goes to the test runner
  test PROJECT     run those of tests/PROJECT; with --filter, of any tier
  run              build and start a node; what follows goes to the node
  cluster [N]      build and start N nodes (3) on loopback that find each other; Ctrl-C stops them
  demo             start three nodes, write on both sides of an outage, and show the merged result
  format           check the format of the code, as the build server does
  compat [UNIT]    run units of Redis's own test suite, all or those named; tests/compat/README.md says more
  sim [SEED [KEY]] simulate whole clusters: many seeds, those from FIRST-LAST, or one with its trace, and that of a key
  soak MINUTES     five real nodes under load and faults, with a checker (as root); without MINUTES it says more
  upgrade COMMIT   upgrade real clusters from a commit with the same protocol node by node under load, with the same checker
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

# The tests of commands with a checkpoint before each command, and the crash tests on sharded nodes. The first variant leaves out bulk
# tests, comparisons with Redis, one that counts allocations, and one that keeps a shard locked, which a checkpoint would wait for.
run_variants() {
  local name packed_keys='TestCategory!=redis-server&TestCategory!=long'
  for name in Large Often Random Change_OfAMegabyte JsonSetting_OfAScriptThatStillRuns; do
    packed_keys+="&FullyQualifiedName!~$name"
  done
  MAREKVS_TEST_RESTING=1 dotnet test -c Release --no-build --project tests/modules --filter "$packed_keys"
  MAREKVS_TEST_PARTIAL=1 dotnet test -c Release --no-build --project tests/cluster \
    --filter "FullyQualifiedName~Faults.CrashTests|FullyQualifiedName~Faults.CutTests"
}

command=${1:-}
shift || true
case "$command" in
  build) dotnet build -c Release -p:Analyze=true "$@" ;;
  test)
    case ${1:-quick} in
      quick | integration | long)
        MAREKVS_TEST_TIER=${1:-quick} dotnet test -c Release "${@:2}"
        [[ ${1:-} != long ]] || run_variants
        ;;
      *) dotnet run -c Release --project "tests/$1" -- "${@:2}" ;;
    esac
    ;;
  run) dotnet run -c Release --project host -- "$@" ;;
  cluster) run_cluster "${1:-3}" ;;
  # The analyzers check the rest of the style.
  format) dotnet format whitespace --folder . --exclude artifacts --verify-no-changes "$@" ;;
  compat) dotnet run -c Release --project tests/compat -- suite "$@" ;;
  sim)
    export MAREKVS_TEST_TIER=long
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
