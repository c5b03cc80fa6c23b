"""Turns the command line of `./dev test` into the steps of a run."""

import argparse
import os
import shlex
import sys
from dataclasses import dataclass, replace

from budgets import DEFAULT, EXTENDED, PARTS
from kinds import ALIASES, KINDS, Kind

PRESETS = ("release", "dev", "gcc", "asan", "tsan", "fuzz")
# The options that are passed on to suites: the name of each one's value, if it has one, and its help.
PASSED_ON = {
    "--only": ("WORD,...", "run only the tests whose name contains one of the words"),
    "--seed": ("N", "repeat a random run; MOLDAU_SEED sets the seed of all kinds"),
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
    "--context": ("NAME", "run the Kubernetes scenarios on the cluster of this context, without root"),
    "--kubeconfig": ("FILE", "the file that has the context of --context"),
    "--load": ("COMMAND", "with --context, load image archives with this command, such as 'kind load image-archive'"),
    "--install": ("", "download Go and Node.js if they are missing; as root, a missing tool then fails the test"),
    "--keep": ("", "keep the data directories"),
}
AT_ONCE = 3  # Suites of real processes mostly wait. More of them would slow each other down to their timeouts.
Build = tuple[str, ...]  # A preset, followed by its targets.


@dataclass(frozen=True)
class Step:
    name: str
    kind: Kind
    preset: str
    budget: int
    build: Build | None
    commands: list[list[str]]


@dataclass(frozen=True)
class Plan:
    parts: list[list[Step]]  # The parts run in turn, and the steps of a part side by side.
    is_long: bool
    at_once: int

    @property
    def steps(self) -> list[Step]:
        return [step for part in self.parts for step in part]


def listing() -> str:
    def described(name: str) -> str:
        return f"  {name:<20}{KINDS[name].about}{'; needs root' if KINDS[name].root else ''}"

    return "\n".join([
        "kinds in `./dev test`:", *map(described, DEFAULT), "",
        "kinds in `./dev test --extended`:", *map(described, EXTENDED), "",
        "other kinds:", *(described(name) for name in KINDS if name not in DEFAULT | EXTENDED), "",
        "parts of `./dev test --long`, each of at most 45 minutes on two cores:",
        *(f"  {part:<20}{' '.join(names)}" for part, names in PARTS.items()), "",
        "KIND@PRESET runs the short form of a kind on the programs of that preset, as in `./dev test link@tsan`.",
        *(f"`{alias}` stands for {' and '.join(names)}." for alias, names in ALIASES.items())])


def kinds_with(option: str) -> list[str]:
    return [name for name, kind in KINDS.items() if option in kind.options.split()]


def command_line() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="./dev test", usage="%(prog)s [--extended | --long] [KIND | PART]... [OPTION...]", epilog=listing(),
        description="Builds and runs tests. A test that cannot run here is skipped with the reason.\n"
                    "The output of each kind is kept in build/test-logs.",
        formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("kinds", nargs="*", metavar="KIND", help="run only these kinds, or these parts of the long run")
    runs = parser.add_mutually_exclusive_group()
    runs.add_argument("--extended", dest="run", action="store_const", const="extended", default="default",
                      help="run the heavier kinds, which CI runs after the default ones")
    runs.add_argument("--long", dest="run", action="store_const", const="long",
                      help="run the sanitizers, the soak tests and the long forms of the suites")
    parser.add_argument("--preset", choices=PRESETS, default=os.environ.get("MOLDAU_PRESET") or "release",
                        metavar="PRESET", help=f"the build to test: {', '.join(PRESETS)} (default: %(default)s)")
    parser.add_argument("--at-once", type=int, default=AT_ONCE, metavar="N",
                        help="how many suites run side by side (default: %(default)s)")
    parser.add_argument("--build-ahead", action="store_true", help=argparse.SUPPRESS)  # Every run builds ahead.
    for option, (value, text) in PASSED_ON.items():
        text += f" ({', '.join(kinds_with(option))})"
        if value:
            parser.add_argument(option, metavar=value, help=text)
        else:
            parser.add_argument(option, action="store_const", const="", help=text)
    return parser


def step_of(name: str, is_long: bool, preset: str, given: dict[str, str]) -> Step:
    """`name` is KIND or KIND@PRESET."""
    kind_name, _, own_preset = name.partition("@")
    kind, is_long = KINDS[kind_name], is_long and not own_preset
    if is_long or (kind.long in given and kind.long in kind.options.split()):
        kind = replace(kind, wants=f"{kind.wants} {kind.long_wants}")
    preset = own_preset or kind.preset or preset
    options = {option: value for option, value in given.items() if option in kind.options.split()}
    if options.keys() & {"--context", "--kubeconfig", "--load"}:  # The test cluster is not started.
        kind = replace(kind, root=False, probe="", needs="@client openssl ca-certificates python3-yaml", wants="@java")
    folders = {"build": f"build/{preset}", "bin": f"build/{preset}/bin"}
    commands = [shlex.split(command.format(**folders)) for command in (*kind.before, kind.command)]
    commands[-1] += kind.long.split() if is_long else []
    for option, value in options.items():
        commands[-1] += [option, value] if PASSED_ON[option][0] else [option]
    tests_only_kafka = kind_name == "client" and options.get("--against") == "kafka" and "--compare" not in options
    build = (preset, *kind.targets.split()) if kind.targets and not tests_only_kafka else None
    runs = [*PARTS.values(), DEFAULT, EXTENDED] if is_long else [DEFAULT, EXTENDED, *PARTS.values()]
    return Step(name, kind, preset, next((run[name] for run in runs if name in run), 0), build, commands)


def parts_of(words: list[str], run: str) -> list[tuple[list[str], bool]]:
    """Returns the names of each part's steps, and whether they run in the long form. All single kinds are one part."""
    if not words and run != "long":
        return [(list(DEFAULT if run == "default" else EXTENDED), False)]
    parts = [word for word in words if word in PARTS and (run == "long" or word not in KINDS)] if words else list(PARTS)
    kinds = list(dict.fromkeys(name for word in words if word not in parts for name in ALIASES.get(word, [word])))
    # A kind has one result and one log, so it must not run a second time.
    kinds = [name for name in kinds if not any(name in PARTS[part] for part in parts)]
    return [*([(kinds, run == "long")] if kinds else []), *((list(PARTS[part]), True) for part in dict.fromkeys(parts))]


def plan_of(words: list[str]) -> Plan:
    """Exits with status 2 if the command line is wrong."""
    parser = command_line()
    arguments, unknown = parser.parse_known_intermixed_args(words)
    parts = parts_of(arguments.kinds, arguments.run)
    names = [name.partition("@") for part, _ in parts for name in part]
    for name, at, preset in names:
        if name not in KINDS:
            known = " ".join(KINDS | ALIASES | PARTS)
            parser.error(f"there is no test kind '{name}'; the kinds and parts are: {known}")
        if at and preset not in PRESETS:
            parser.error(f"there is no preset '{preset}'; the presets are: {' '.join(PRESETS)}")
        if at and "{" not in KINDS[name].command:
            parser.error(f"the kind '{name}' cannot use the programs of the preset '{preset}'")
        if not at and arguments.preset != "release" and KINDS[name].preset not in ("", arguments.preset):
            print(f"dev: {name} uses the preset {KINDS[name].preset}, not {arguments.preset}.", file=sys.stderr)
    if arguments.at_once < 1:
        parser.error("--at-once must be at least 1")
    given = {option: value for option in PASSED_ON if (value := getattr(arguments, option[2:])) is not None}
    for option in given:
        if others := sorted({name for name, _, _ in names} - set(kinds_with(option))):
            print(f"dev: {option} is ignored by {', '.join(others)}. It applies to: {' '.join(kinds_with(option))}",
                  file=sys.stderr)
    if os.environ.get("CI"):
        given["--install"] = ""
    plan = Plan([[step_of(name, is_long, arguments.preset, given) for name in part] for part, is_long in parts],
                any(is_long for _, is_long in parts), arguments.at_once)
    if unknown and (len(plan.steps) > 1 or not plan.steps[0].kind.options):
        parser.error(f"unknown options: {' '.join(unknown)}")
    plan.steps[0].commands[-1].extend(unknown)  # A single suite also gets the options that only it knows.
    return plan
