"""Which kinds of tests each run contains, and how many seconds each is expected to take beside the others.

The budgets are for two cores and empty caches. Exceeding one is reported, but is never a failure. Kinds start in this
order as soon as they are built, so the longest of those that need the same build comes first. KIND@PRESET is the short
form of a kind on the programs of that preset."""

# ./dev test
DEFAULT = {
    "examples": 120,
    "protocol": 30,
    "crash": 30,
    "cli": 20,
    "docs": 15,
    "compat": 30,
    "driver": 10,
    "style": 60,
    "unit": 90,
}

# ./dev test --extended, which .ci/run runs after the default run
EXTENDED = {
    "cluster": 480,
    "kube": 480,
    "client": 480,
    "observe": 200,
    "upgrade": 240,
    "chaos": 110,
    "package": 240,
    "security": 150,
    "gateway": 90,
    "link": 90,
    "tiered": 90,
    "console": 60,
    "chart": 10,
    "analysis": 300,  # It precedes the simulator, whose time limits also run while the suites use both cores.
    "sim": 600,
    "parsers": 30,
    "fuzz": 80,
}


def real_processes(preset: str) -> dict[str, int]:
    budgets = {"client": 700, "queue": 400, "security": 200, "gateway": 200, "link": 200, "tiered": 200,
               "queue-http": 100}
    return {f"{name}@{preset}": seconds for name, seconds in budgets.items()}


# ./dev test --long runs these parts in turn, each in at most 45 minutes. Their kinds run in the long form.
PARTS = {
    "asan": real_processes("asan"),
    "asan-cluster": {"cluster@asan": 900},
    "tsan": real_processes("tsan"),
    "tsan-cluster": {"cluster@tsan": 900},
    "sanitized-operator": {"operator@asan": 500, "operator@tsan": 500},
    "asan-unit": {"other-unit@asan": 700, "sim@asan": 200},
    "asan-operator-unit": {"operator-unit@asan": 2300},
    "clients": {"compare": 1200, "client": 1000, "crash": 200, "security": 400, "rolling": 120},
    "integrations": {"examples": 1100},
    "bucket-clients": {"bucket-clients": 600},
    "features": {"link": 600, "tiered": 600, "gateway": 300, "console": 420, "compat": 60, "gateway-fuzz": 80,
                 "large-metadata": 300},
    "faults": {"chaos": 2000, "recovery": 240, "upgrade": 350},
    "kube-lifecycle": {"kube-lifecycle": 1000},
    "kube-disruptions": {"kube-disruptions": 2200},
    "kube-repairs": {"kube-repairs": 700},
    "kube-upgrades": {"kube-upgrades": 1200},
    "kube-integrations": {"kube-integrations": 1500},
    "kube-connect": {"kube-connect": 1000},
    "kube-recovery": {"kube-recovery": 1500},
    "kube-endurance": {"kube-endurance": 1200},
    "sim-storage": {"sim-storage": 1700},
    "sim-cluster": {"sim-cluster": 2000},
    "arm64": {"arm64-programs": 300, "arm64-unit": 900},
    "publishing": {"dockerfile": 900, "release": 600},
    "clang-tidy": {"style": 120, "clang-tidy": 900},
    "alone": {"alone": 1600},
}
