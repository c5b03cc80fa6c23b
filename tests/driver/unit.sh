#!/usr/bin/env bash
# Runs the GoogleTest programs that have a ctest label, and counts their tests. usage: unit.sh BUILD_FOLDER LABEL
set -euo pipefail
build=$1 label=$2 status=0
reports=$PWD/$build/gtest-results
rm -rf "$reports"
mkdir -p "$reports"
# ASan's check for the use of a returned stack frame doubles the time of the operator's tests, which then time out.
# The kind operator@asan keeps that check for the operator itself.
if [[ $label == operator_tests ]]; then export ASAN_OPTIONS="${ASAN_OPTIONS:-} detect_stack_use_after_return=0"; fi
GTEST_OUTPUT="json:$reports/" GTEST_BRIEF=1 GTEST_COLOR=no \
  ctest --test-dir "$build" -L "$label" -j "${MOLDAU_JOBS:-$(nproc)}" --output-on-failure --no-tests=error || status=$?
python3 tests/lint/count_gtest.py "$reports" "$build" "$status" "$label"
