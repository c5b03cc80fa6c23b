#!/usr/bin/env bash
# Runs the GoogleTest programs that have a ctest label, and counts their tests. usage: unit.sh BUILD_FOLDER LABEL
set -euo pipefail
build=$1 label=$2 status=0
reports=$PWD/$build/gtest-results
rm -rf "$reports"
mkdir -p "$reports"
GTEST_OUTPUT="json:$reports/" GTEST_BRIEF=1 GTEST_COLOR=no \
  ctest --test-dir "$build" -L "$label" -j "${MOLDAU_JOBS:-$(nproc)}" --output-on-failure --no-tests=error || status=$?
python3 tests/lint/count_gtest.py "$reports" "$build" "$status" "$label"
