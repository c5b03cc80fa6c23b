"""The kinds of tests: what each one needs, and the command that runs it. budgets.py assigns them to runs."""

from dataclasses import dataclass, replace

PROGRAMS = "moldau moldau-broker moldau-controller moldau-ask moldau-gateway"
IMAGE_PROGRAMS = PROGRAMS + " moldau-operator moldau-services moldau-copy-plugin"
IMAGE = "python3 operator/image/image.py --binaries {bin}"
ON_X86 = """sh -c '[ "$(uname -m)" = x86_64 ] || ! echo the cross build runs only on x86-64'"""
CLIENT = "python3 tests/client/run.py --moldau {bin}/moldau"
CLIENT_OPTIONS = "--only --against --cluster --compare --seed --seeds --record --install --keep"
KUBE_OPTIONS = "--only --dir --keep --context --kubeconfig --load"


@dataclass(frozen=True)
class Kind:
    """Lists are words with spaces between them. In commands, {build} is the build folder and {bin} its programs."""

    about: str
    command: str  # Its output must contain a line `N passed, N failed[, N skipped]`.
    long: str = ""  # Arguments that `--long` adds to the command.
    options: str = ""  # Options of `./dev test` that are passed on to the command.
    before: tuple[str, ...] = ()  # Commands that must succeed first.
    targets: str = PROGRAMS
    preset: str = ""  # By default, the preset that the run was given.
    needs: str = ""  # Without these packages (see packaging/prerequisites.sh), the whole kind is skipped.
    wants: str = ""  # Without these, the suite skips only the tests that use them.
    long_wants: str = ""  # What `--long` adds to `wants`.
    root: bool = False  # Whether all its tests need root.
    probe: str = ""  # If this command fails, the kind cannot run on this machine, and its output says why.
    computes: bool = False  # Whether it keeps all cores busy. Such kinds run one at a time, with a low priority.
    uses_image: bool = False  # Whether it writes build/image. Such kinds run one at a time.


KINDS = {
    "compat": Kind("names, commands and HTTP calls of earlier releases", "python3 tests/compat/run.py --binaries {bin}",
                   long="--long", options="--only", targets=PROGRAMS + " moldau-operator", needs="python3-yaml"),
    "cli": Kind("transcripts of commands", "python3 tests/cli/test_transcripts.py --binaries {bin}", options="--only",
                needs="jq"),
    "docs": Kind("links, paths and commands in the manual", "python3 tests/docs/run.py --binaries {bin}",
                 options="--only", targets=PROGRAMS + " moldau-operator", needs="git python3-yaml"),
    "protocol": Kind("malformed requests, and Apache Kafka's recorded responses",
                     CLIENT + " --only 'bad input,compare'", wants="@client"),
    "crash": Kind("kill -9 under load", "python3 tests/crash/run.py --moldau {bin}/moldau", long="--rounds 200",
                  options="--against --seed --rounds", needs="python3-venv"),
    "examples": Kind("the programs in examples/ (long: SQL engines, Connect, Iceberg and MQTT)",
                     "python3 tests/examples/run.py --binaries {bin}", long="--long", options="--only --install",
                     needs="python3-yaml", wants="python3-venv @java"),
    "driver": Kind("./dev test itself, and the test harness", "python3 tests/driver/test_driver.py", targets="",
                   needs="git"),
    "style": Kind("layers, file sizes, formatting, vocabulary, ruff, mypy, oxlint and tsc",
                  "python3 tests/lint/run.py --quick", long="--all", targets="", needs="git",
                  wants="clang-format-19 python3-venv"),
    "unit": Kind("unit tests, with a few simulator seeds", "tests/driver/unit.sh {build} unit", targets="tests",
                 computes=True),
    "client": Kind("client libraries, Kafka's tools, Streams and Connect", CLIENT, long="--long",
                   options=CLIENT_OPTIONS, wants="@client @java"),
    "gateway": Kind("the gateway (long: more clients and load)", "python3 tests/gateway/run.py --binaries {bin}",
                    long="--long", options="--only --against", needs="@client openssl curl", wants="@java"),
    "link": Kind("cluster links (long: faults, Java clients, Kafka 2.8 and the way back)",
                 "python3 tests/link/run.py --binaries {bin}", long="--long", options="--only",
                 needs="@client openssl", wants="@java"),
    "tiered": Kind("tiered storage and restores, with MinIO (long: faults, Java clients and Apache Kafka)",
                   "python3 tests/tiered/run.py --binaries {bin}", long="--long", options="--only",
                   targets=PROGRAMS + " s3-client", needs="@client openssl", wants="@java"),
    "cluster": Kind("clusters that lose nodes and disks", "python3 tests/cluster/run.py --binaries {bin}",
                    options="--only --seed", needs="@client", wants="@java e2fsprogs xfsprogs btrfs-progs bindfs"),
    "security": Kind("TLS, authentication, ACLs and quotas (long: every client with every mechanism)",
                     "python3 tests/security/run.py --binaries {bin}", long="--all",
                     options="--only --against --all --install", needs="@client openssl curl", wants="@java"),
    "chaos": Kind("random faults for a minute (long: 30 minutes)", "python3 tests/chaos/run.py --bin {bin}",
                  long="--minutes 30", options="--only --seed --minutes --keep", needs="@chaos", root=True),
    "upgrade": Kind("a rolling upgrade from the last release (long: from each)",
                    "python3 tests/chaos/upgrade.py --bin {bin}", long="--long",
                    options="--release --seed --keep", needs="@chaos zstd", root=True),
    "observe": Kind("dashboards and alerts, with a real Prometheus", "python3 tests/observe/run.py --binaries {bin}",
                    options="--only", needs="@client"),
    "package": Kind("the .deb, the archive, the compose files and the workflows",
                    "python3 tests/package/test_packages.py",
                    options="--only", targets=IMAGE_PROGRAMS, preset="release", root=True, uses_image=True,
                    before=("rm -rf build/package", "python3 packaging/package.py", IMAGE),
                    needs="dpkg-dev ca-certificates mmdebstrap debian-archive-keyring iproute2 socat python3-yaml "
                          "curl"),
    "kube": Kind("the operator on a real Kubernetes (long: all scenarios)",
                 "python3 tests/kube/run.py --binaries {bin}", long="--all",
                 options="--all " + KUBE_OPTIONS, targets=IMAGE_PROGRAMS, preset="release", before=(IMAGE,),
                 needs="@kube", wants="@java", long_wants="postgresql busybox-static", root=True,
                 probe="./dev kube check", uses_image=True),
    "chart": Kind("the Helm chart and the manifests", "python3 tests/chart/run.py", options="--only",
                  targets="", needs="@build python3-yaml python3-venv"),
    "sim": Kind("simulator workloads and seeded defects (long: twenty times the seeds)",
                "python3 tests/lint/sim_seeds.py {bin}/sim", long="--long", targets="simulators", computes=True),
    # The fuzz preset has both sanitizers and libFuzzer's hooks, so one build serves both kinds.
    "parsers": Kind("unit tests of parsers, with ASan and UBSan", "tests/driver/unit.sh {build} parsers",
                    targets="parsers", preset="fuzz", computes=True),
    "fuzz": Kind("every fuzz target, for a few seconds", "python3 tests/lint/fuzz_smoke.py {build}", targets="fuzzers",
                 preset="fuzz", computes=True),
    "analysis": Kind("clang-tidy, and that changed files compile alone (long: all files)",
                     "python3 tests/lint/run.py --compiling", long="--all", targets="generated", preset="release",
                     wants="clang-tidy-22,clang-tidy-19", computes=True),
    "console": Kind("a tour of the web console in Chromium (long: every page and action)",
                    "python3 tests/console/run.py --binaries {bin}", long="--long", options="--only",
                    needs="chromium openssl @client", long_wants="@java"),
    "rolling": Kind("all clients while brokers restart", CLIENT + " --cluster", options="--only --install --keep",
                    wants="@client @java"),
    "bucket-clients": Kind("clients of topics that replicate through a bucket", CLIENT + " --bucket",
                           options="--only --install --keep", wants="@client @java"),
    "compare": Kind("random requests to Moldau and to Apache Kafka", CLIENT + " --compare --seeds 100",
                    options="--only --seed --seeds --keep", needs="@client @java"),
    "large-metadata": Kind("a broker starts on the metadata of a million partitions",
                           "python3 tests/cluster/large_metadata.py --binaries {bin}", computes=True),
    "recovery": Kind("every operator mistake of the chaos suite, once",
                     "python3 tests/chaos/run.py --bin {bin} --only operator --once", options="--seed --keep",
                     needs="@chaos", root=True),
    "clang-tidy": Kind("clang-tidy on all files", "python3 tests/lint/run.py clang --all", targets="generated",
                       preset="release", wants="clang-tidy-22,clang-tidy-19", computes=True),
    "alone": Kind("that all files compile alone", "python3 tests/lint/run.py alone --all", targets="generated",
                  preset="release", computes=True),
    "queue": Kind("all tests of share groups", CLIENT + " --long --only 'share groups'",
                  options="--install --keep", wants="@client @java"),
    "queue-http": Kind("all tests of the gateway's queues",
                       "python3 tests/gateway/run.py --binaries {bin} --long --only queues",
                       needs="@client openssl curl", wants="@java"),
    "operator": Kind("the short Kubernetes scenarios, with the operator of the preset",
                     "python3 tests/kube/run.py --binaries build/release/bin --operator {bin}/moldau-operator",
                     options="--only --dir --keep", targets="moldau-operator", before=("./dev image",), needs="@kube",
                     wants="@java", root=True, probe="./dev kube check", uses_image=True),
    **{f"sim-{half}": Kind(f"twenty times the seeds of the simulator's {half} workloads",
                           f"python3 tests/lint/sim_seeds.py {{bin}}/sim --long {half}", targets="simulators",
                           computes=True) for half in ("storage", "cluster")},
    "operator-unit": Kind("the operator's unit tests", "tests/driver/unit.sh {build} operator_tests",
                          targets="operator_tests", computes=True),
    "other-unit": Kind("all unit tests but the operator's", "tests/driver/unit.sh {build} other_tests",
                       targets="other_tests", computes=True),
    "arm64-unit": Kind("all unit tests, built for arm64, under qemu", "tests/driver/unit.sh {build} unit",
                       targets="tests", preset="arm64", probe=ON_X86, computes=True),
    "arm64-programs": Kind("programs, packages and the image for arm64 under qemu, beside those for x86-64",
                           "python3 tests/package/test_arm64.py", options="--only", preset="arm64",
                           targets=IMAGE_PROGRAMS + " base_test", before=(f"./dev build release {IMAGE_PROGRAMS}",),
                           needs="kcat skopeo dpkg-dev ca-certificates", probe=ON_X86),
    "dockerfile": Kind("the Dockerfile, and an install from a git URL", "python3 tests/package/test_dockerfile.py",
                       options="--only", targets=IMAGE_PROGRAMS, preset="release", before=(IMAGE,), root=True,
                       needs="buildah ca-certificates mmdebstrap debian-archive-keyring iproute2 socat python3-yaml "
                             "curl", uses_image=True),
    "release": Kind("./dev release, with a local registry and a mock of GitHub",
                    "python3 tests/package/test_release.py",
                    options="--only", targets=IMAGE_PROGRAMS, preset="arm64", probe=ON_X86,
                    before=(f"./dev build release {IMAGE_PROGRAMS}",),
                    needs="docker-registry skopeo gh openssl dpkg-dev ca-certificates python3-venv"),
    "gateway-fuzz": Kind("the gateway's fuzz targets", "python3 tests/lint/fuzz_smoke.py {build}/gateway",
                         targets="fuzz_gateway", preset="fuzz", computes=True),
}
KUBE_PARTS = {"kube-lifecycle": "scaling, failures and networks",
              "kube-disruptions": "rolling restarts beside drains and full disks",
              "kube-repairs": "broken Clusters and their repair",
              "kube-upgrades": "upgrades from earlier releases",
              "kube-integrations": "security, the gateway, links, buckets and monitoring",
              "kube-connect": "Kafka Connect",
              "kube-recovery": "the manual's recovery procedures",
              "kube-endurance": "many resources, and an operator at rest"}
KINDS |= {name: replace(KINDS["kube"], about=f"the long Kubernetes scenarios of {subjects}", long="",
                        command=f"{KINDS['kube'].command} --part {name.removeprefix('kube-')}",
                        options=KUBE_OPTIONS, wants="@java postgresql busybox-static")
          for name, subjects in KUBE_PARTS.items()}
ALIASES = {"lint": ["style", "analysis"]}
