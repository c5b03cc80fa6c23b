"""Turns the command line of `./dev test` into the steps of a run."""

import argparse
import os
import shlex
import sys
from dataclasses import dataclass, replace

from budgets import BUDGETS
from kinds import ALIASES, KINDS, Kind

PRESETS = ("release", "dev", "asan", "tsan", "fuzz")
# The options that are passed on to suites: the name of each one's value, if it has one, and its help.
PASSED_ON = {
    "--only": ("WORD,...", "run only the tests whose name contains one of the words"),
    "--seed": ("N", "repeat a random run"),
    "--against": ("kafka", "test Apache Kafka instead of Moldau"),
    "--cluster": ("", "run all clients on three brokers that restart in turn"),
    "--compare": ("", "send random requests to Moldau and to Apache Kafka, and compare the responses"),
    "--seeds": ("N", "the number of seeds to compare"),
    "--record": ("", "with --compare, store Apache Kafka's responses"),
    "--all": ("", "include the suite's long tests"),
    "--minutes": ("N", "how long to inject faults"),
    "--rounds": ("N", "how often to kill the node"),
    "--release": ("COMMIT|DIR", "the release to upgrade from"),
    "--dir": ("DIR", "use the Kubernetes test cluster in DIR, and leave it running"),
    "--install": ("", "download Go and Node.js if they are missing; as root, a missing tool then fails the test"),
    "--keep": ("", "keep the data directories"),
}
Build = tuple[str, ...]  # A preset, followed by its targets.


@dataclass(frozen=True)
class Step:
    name: str
    kind: Kind
    budget: int
    build: Build | None
    commands: list[list[str]]


@dataclass(frozen=True)
class Plan:
    steps: list[Step]
    build_budget: int


def listing() -> str:
    titles = {"default": "./dev test", "extended": "./dev test --extended", "long": "./dev test --long"}
    lines = []
    for run, budgets in BUDGETS.items():
        lines.append(f"kinds in `{titles[run]}` (about {round(sum(budgets.values()) / 60)} minutes on two cores):")
        lines += [f"  {name:<14}{KINDS[name].about}{'; needs root' if KINDS[name].root else ''}"
                  for name in budgets if name != "build"]
        lines.append("")
    return "\n".join([*lines, *(f"`{alias}` stands for {' and '.join(names)}." for alias, names in ALIASES.items())])


def kinds_with(option: str) -> list[str]:
    return [name for name, kind in KINDS.items() if option in kind.options.split()]


def command_line() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="./dev test", usage="%(prog)s [--extended | --long] [KIND...] [OPTION...]", epilog=listing(),
        description="Builds and runs tests. A test that cannot run here is skipped with the reason.\n"
                    "The output of each kind is kept in build/test-logs.",
        formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("kinds", nargs="*", metavar="KIND", help="run only these kinds")
    runs = parser.add_mutually_exclusive_group()
    runs.add_argument("--extended", dest="run", action="store_const", const="extended", default="default",
                      help="run the heavier kinds, which CI runs after the default ones")
    runs.add_argument("--long", dest="run", action="store_const", const="long",
                      help="run the sanitizers, the soak tests and the long forms of the suites")
    parser.add_argument("--preset", choices=PRESETS, default=os.environ.get("MOLDAU_PRESET") or "release",
                        metavar="PRESET", help=f"the build to test: {', '.join(PRESETS)} (default: %(default)s)")
    parser.add_argument("--build-ahead", action="store_true", help=argparse.SUPPRESS)  # Every run builds ahead.
    for option, (value, text) in PASSED_ON.items():
        text += f" ({', '.join(kinds_with(option))})"
        if value:
            parser.add_argument(option, metavar=value, help=text)
        else:
            parser.add_argument(option, action="store_const", const="", help=text)
    return parser


def step_of(name: str, run: str, preset: str, given: dict[str, str]) -> Step:
    kind = KINDS[name]
    if run == "long" or (kind.long in given and kind.long in kind.options.split()):
        kind = replace(kind, wants=f"{kind.wants} {kind.long_wants}")
    preset = kind.preset or preset
    options = {option: value for option, value in given.items() if option in kind.options.split()}
    folders = {"build": f"build/{preset}", "bin": f"build/{preset}/bin"}
    commands = [shlex.split(command.format(**folders)) for command in (*kind.before, kind.command)]
    commands[-1] += kind.long.split() if run == "long" else []
    for option, value in options.items():
        commands[-1] += [option, value] if PASSED_ON[option][0] else [option]
    tests_only_kafka = name == "client" and options.get("--against") == "kafka" and "--compare" not in options
    build = (preset, *kind.targets.split()) if kind.targets and not tests_only_kafka else None
    budget = next(budgets[name] for budgets in (BUDGETS[run], *BUDGETS.values()) if name in budgets)
    return Step(name, kind, budget, build, commands)


def plan_of(words: list[str]) -> Plan:
    """Exits with status 2 if the command line is wrong."""
    parser = command_line()
    arguments, unknown = parser.parse_known_intermixed_args(words)
    names = [name for word in arguments.kinds for name in ALIASES.get(word, [word])]
    for name in names:
        if name not in KINDS:
            parser.error(f"there is no test kind '{name}'; the kinds are: {' '.join([*KINDS, *ALIASES])}")
    names = list(dict.fromkeys(names)) or [name for name in BUDGETS[arguments.run] if name != "build"]
    given = {option: value for option in PASSED_ON if (value := getattr(arguments, option[2:])) is not None}
    for option in given:
        if not set(names) & set(kinds_with(option)):
            print(f"dev: {option} is ignored. It applies to: {' '.join(kinds_with(option))}", file=sys.stderr)
    if os.environ.get("CI"):
        given["--install"] = ""
    steps = [step_of(name, arguments.run, arguments.preset, given) for name in names]
    if unknown and (len(steps) > 1 or not steps[0].kind.options):
        parser.error(f"unknown options: {' '.join(unknown)}")
    steps[0].commands[-1].extend(unknown)  # A single suite also gets the options that only it knows.
    runs = BUDGETS if arguments.kinds else [arguments.run]  # Kinds that are chosen by name may need any build.
    return Plan(steps, max(BUDGETS[run]["build"] for run in runs))
