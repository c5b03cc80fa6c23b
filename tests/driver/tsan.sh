#!/usr/bin/env bash
# Runs client tests on programs built with ThreadSanitizer. Any report is a failure.
# usage: tsan.sh PROGRAMS_FOLDER [options of tests/client/run.py]
set -euo pipefail
programs=$1 reports=$PWD/build/test-logs/tsan status=0
shift
rm -rf "$reports"
mkdir -p "$reports"
# A later --only replaces this one.
TSAN_OPTIONS="log_path=$reports/report suppressions=$PWD/tests/client/tsan.supp history_size=4" \
  python3 tests/client/run.py --moldau "$programs/moldau" --only "client,commands,transactions,bad groups" "$@" || status=$?
if grep -q . "$reports"/* 2>/dev/null; then
  head -60 "$reports"/*
  echo "ThreadSanitizer found data races. Its reports are in $reports."
  status=1
fi
exit "$status"
