"""Tests what a broker does at its start about a bucket that is right, wrong or down."""

from pathlib import Path

from harness.checks import check, equal
from harness.minio import ACCESS_KEY, SECRET_KEY, TieredSites
from harness.suite import Suite
from harness.wait import until


def right_wrong_and_down(sites: TieredSites) -> None:
    minio = sites.start_minio()
    wrong_key = Path(sites.new_folder(), "wrong-key")
    wrong_key.write_text("not-the-secret")
    with_wrong_key = {**minio.settings(), "moldau.s3.secret.key.file": str(wrong_key)}
    for settings, words in (({**minio.settings(), "moldau.s3.bucket": "typo"}, ("bucket typo", "does not exist")),
                            (with_wrong_key, ("does not accept the credentials", str(wrong_key)))):
        new = sites.new_moldau(settings)
        new.launch()
        check(new.process.wait(90) != 0, "a new broker with a wrong bucket or key exited with the status 0")
        check(all(word in new.log() for word in words) and "not-the-secret" not in new.log(), new.log())

    node = sites.new_moldau({key: value for key, value in minio.settings().items() if not key.endswith("key.file")})
    node.environment.update(AWS_ACCESS_KEY_ID=ACCESS_KEY, AWS_SECRET_ACCESS_KEY=SECRET_KEY)
    node.start()
    check("the bucket is reachable" in node.log() and node.metric("moldau_s3_requests_total") > 0, node.log())
    equal(node.stop().status, 0, "the exit status")

    node.settings.update(with_wrong_key)
    node.start()
    check("the bucket cannot be used" in node.log(), node.log())
    until("the error is counted", 90, lambda: node.metric("moldau_s3_errors_total", 'kind="wrong_key"'))
    equal(node.stop().status, 0, "the exit status")

    minio.kill()
    new = sites.new_moldau(minio.settings())
    new.start()
    check("the bucket is not reachable" in new.log(), new.log())
    equal(new.stop().status, 0, "the exit status")


def hanging_bucket(sites: TieredSites) -> None:
    minio = sites.start_minio()
    minio.pause()
    node = sites.new_moldau({**minio.settings(), "moldau.s3.request.timeout.ms": "3600000"})
    node.start()
    check("the request timed out" in node.log(), node.log())
    equal(node.stop().status, 0, "the exit status")


def run_start(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "start: a bucket that is right, wrong or down", right_wrong_and_down)
    sites.run(suite, "start: a bucket that hangs prevents neither the start nor the stop", hanging_bucket, long=True)
