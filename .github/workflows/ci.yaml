name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      image: buildpack-deps:bookworm-scm  # This is Debian 12 with Git.
      # The tests create namespaces and cgroups, and the test cluster's overlay mounts need /tmp to be a volume.
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # The tests build earlier releases.
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: ~/.cache/moldau-tests/releases
          key: bookworm-releases-${{ hashFiles('tests/harness/releases.py') }}
      - run: ./dev earlier
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: build/test-logs
