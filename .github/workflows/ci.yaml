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
    timeout-minutes: 100
    container:
      image: buildpack-deps:bookworm-scm  # This is Debian 12 with Git.
      # The tests create namespaces and cgroups, and the test cluster's overlay mounts need /tmp to be a volume.
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # The tests build earlier releases.
          persist-credentials: false
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: build/test-logs
