"""The assertions of the suites."""


class Failed(AssertionError):
    """A test found something wrong. The text is the report."""


def check(ok: object, what: object) -> None:
    if not ok:
        raise Failed(what)


def equal(got: object, want: object, what: object) -> None:
    if got != want:
        raise Failed(f"{what}: got {got!r}, want {want!r}")
