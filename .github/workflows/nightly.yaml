name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 200
    strategy:
      fail-fast: false
      matrix:
        # A test compares this list with PARTS in tests/driver/budgets.py.
        part: [asan, asan-cluster, tsan, tsan-cluster, sanitized-operator, asan-unit, asan-operator-unit, clients,
               integrations, bucket-clients, features, faults, kube-lifecycle, kube-disruptions, kube-repairs,
               kube-upgrades, kube-integrations, kube-connect, kube-recovery, kube-endurance, sim-storage,
               sim-cluster, arm64, publishing, clang-tidy, alone]
    container:
      image: buildpack-deps:bookworm-scm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: ~/.cache/moldau-tests/releases
          key: bookworm-releases-${{ hashFiles('tests/harness/releases.py') }}
      - run: ./dev earlier
      - run: ./dev test --long "$PART"
        env:
          PART: ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs-${{ matrix.part }}
          path: build/test-logs
