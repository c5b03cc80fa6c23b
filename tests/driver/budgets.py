"""Which kinds of tests each run contains, in their order, and how many seconds each is expected to take.

The budgets are for two idle cores and empty caches. Exceeding one is reported, but is never a failure. `build` is the
time that the run spends waiting for the compiler. Tests of real processes come first, because they mostly wait while
the later kinds compile. The default run must stay within four times the first build of `./dev up`."""

BUDGETS = {
    # ./dev test
    "default": {
        "build": 800,
        "compat": 5,
        "cli": 20,
        "docs": 15,
        "protocol": 30,
        "crash": 30,
        "examples": 120,
        "driver": 10,
        "style": 60,
        "unit": 90,
    },
    # ./dev test --extended, which .ci/run runs after the default run
    "extended": {
        "build": 120,
        "client": 360,
        "gateway": 60,
        "link": 60,
        "tiered": 50,
        "cluster": 420,
        "security": 70,
        "chaos": 110,
        "upgrade": 120,
        "observe": 140,
        "package": 100,
        "kube": 335,
        "chart": 10,
        "sim": 180,
        "parsers": 30,
        "fuzz": 80,
        "analysis": 20,
    },
    # ./dev test --long. A kind that is also listed above runs in its long form here.
    "long": {
        "build": 900,
        "examples": 240,
        "client": 700,
        "gateway": 300,
        "link": 600,
        "tiered": 600,
        "console": 240,
        "rolling": 120,
        "compare": 900,
        "crash": 420,
        "security": 400,
        "chaos": 2000,
        "upgrade": 230,
        "recovery": 240,
        "kube": 4300,
        "sim": 1800,
        "analysis": 1500,
        "gateway-fuzz": 80,
        "asan": 600,
        "tsan": 600,
    },
}
