# usage: awk -v assemblies="NAME..." -f summary.awk ALLOWED_SKIPS LOG
# Prints "N passed, N failed" for a log of `dotnet test` runs, and exits with 1 if anything failed. Unlisted skips and
# assemblies that crashed, hung or never ran count as failures.
FNR == NR { if (/^[^#]/) { allowed[$1] = 1 } next }

/^skipped / {
  if ($2 in allowed) {
    allowed_skips++
  } else if (++shown <= 10) {
    name = $0
    getline
    print substr(name ":" $0, 1, 300)
  }
}
/\.dll \(.*\) (passed|failed)/ {
  name = $0
  sub(/\.dll \(.*/, "", name)
  sub(/.*\//, "", name)
  ran[name] = 1
  if (/\) failed \(/) { print name " crashed or hung" }
}
/Hang: no test/ { print }
/^Step failed: / { print; failed_steps++ }
/^  succeeded: [0-9]+$/ { passed += $2 }
/^  (failed|error): [0-9]+$/ { failed += $2 }
/^  skipped: [0-9]+$/ { skipped += $2 }

END {
  if (skipped > allowed_skips) {
    print skipped - allowed_skips " skipped tests are not in .ci/allowed-skips"
    failed += skipped - allowed_skips
  }
  for (i = split(assemblies, expected, " "); i > 0; i--) {
    if (!(expected[i] in ran)) {
      print expected[i] " did not run"
      failed++
    }
  }
  if (!failed) { failed = failed_steps }
  printf "%d passed, %d failed\n", passed, failed
  exit (failed > 0 || passed == 0)
}
