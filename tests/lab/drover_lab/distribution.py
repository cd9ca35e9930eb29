"""The near-official image: the real launcher and tools, the security plugin with its demo configuration, and modules.

All parts come from Maven Central. Modules are published there as jars only, so their descriptors are written here.
"""

import hashlib
import json
import shutil
import tempfile
from collections.abc import Iterable
from pathlib import Path

from . import base_image, hosts, images, node_home, registry, secured, settings
from .engine import DOCKER
from .rest import Access, Cluster
from .shell import LabError, retry, run, say, wait_until, write_file

REPOSITORY = "opensearch-distribution"
VERSIONS = ("2.19.1", "2.19.4", "3.5.0")
# Maven Central has no Security plugin for these versions, and this one works with them.
SECURITY_VERSIONS = {"3.5.0": "3.4.0"}
RECIPE = base_image.RECIPE / "distribution"
ROLE = settings.SOURCE.parent.parent / "deploy/opensearch/drover-role.json"
ADMIN_PASSWORD = "lab-Owner-52e8d4!"
SERVER_NAME = "node-0.example.com"
# Directory: Maven artifact, and plugin class below org.opensearch.
MODULES = {
    "lang-painless": ("lang-painless", "painless.PainlessPlugin"),
    "ingest-common": ("ingest-common", "ingest.common.IngestCommonPlugin"),
    "reindex": ("reindex-client", "index.reindex.ReindexPlugin"),
}
PAINLESS_POLICY = """grant {
  permission java.lang.RuntimePermission "createClassLoader";
  permission java.lang.RuntimePermission "getClassLoader";
};
"""
# Files of the demo installer, and their names in a secured cluster's directory.
CERTIFICATES = {"root-ca.pem": "ca.pem", "kirk.pem": "admin.pem", "kirk-key.pem": "admin-key.pem"}


def ensure(versions: Iterable[str]) -> None:
    """Builds and pushes the images that the cache lacks."""
    for version in versions:
        if version not in VERSIONS:
            raise LabError(f"there is no {REPOSITORY} image for {version}; use {' or '.join(VERSIONS)}")
        mark = images.MARKS / f"{REPOSITORY}-{version}"
        if mark.exists() and mark.read_text() == recipe_hash() and registry.has(REPOSITORY, version):
            continue
        _build(version)
        write_file(mark, recipe_hash())


def access(cluster: str) -> Access:
    """The owner's credentials. The demo certificate names no lab address, so only its chain is verified."""
    return Access(str(secured.folder(cluster) / "ca.pem"), "admin", ADMIN_PASSWORD, check_hostname=False)


def fetch_credentials(cluster: str, host: str, container: str) -> None:
    """Copies the demo certificates out of a starting container, and writes Drover's password file."""
    target = secured.folder(cluster)
    write_file(target / "password", secured.PASSWORD + "\n", mode=0o600)
    wait_until(f"the demo installer in {container}", lambda: "### Success" in hosts.docker(host, "logs", container),
               180, every=1, hint=f"see `lab host exec {host} -- docker logs {container}`")
    for source, name in CERTIFICATES.items():
        hosts.docker(host, "cp", f"{container}:/usr/share/opensearch/config/{source}", str(target / name))


def make_user(client: Cluster) -> None:
    """Creates Drover's user with only the role that the manual gives."""
    api = "/_plugins/_security/api"
    client.call("PUT", f"{api}/roles/drover", json.loads(ROLE.read_text()))
    client.call("PUT", f"{api}/internalusers/{secured.USER}", {"password": secured.PASSWORD})
    client.call("PUT", f"{api}/rolesmapping/drover", {"users": [secured.USER]})


def recipe_hash() -> str:
    files = [path.read_text() for path in sorted(RECIPE.iterdir())]
    return hashlib.sha256(json.dumps([images.recipe_hash(), MODULES, PAINLESS_POLICY, SECURITY_VERSIONS, files]).encode()).hexdigest()


def _build(version: str) -> None:
    reference = images.reference(version, REPOSITORY)
    say(f"building {reference}")
    with images.builder() as environment, tempfile.TemporaryDirectory(dir=settings.CACHE, prefix="image-") as work:
        _assemble(version, Path(work))
        base = base_image.ensure(environment)
        run([DOCKER, "build", "--network", "none", "--build-arg", f"BASE={base}", "-t", reference, work],
            env=environment)
        retry(f"pushing {reference}", lambda: run([DOCKER, "push", "-q", reference], env=environment))


def _assemble(version: str, context: Path) -> None:
    unpack(f"org.opensearch.distribution.integ-test-zip:opensearch:{version}:zip", context)
    home = (context / f"opensearch-{version}").rename(context / "home")
    security, built_for = home / "plugins/opensearch-security", SECURITY_VERSIONS.get(version, version)
    unpack(f"{secured.PLUGIN}:{built_for}.0:zip", security)
    (security / "config").rename(home / "config/opensearch-security")
    descriptor = security / "plugin-descriptor.properties"
    descriptor.write_text(descriptor.read_text().replace(f"opensearch.version={built_for}", f"opensearch.version={version}"))
    node_home.add_live_thread(version, home)
    shutil.copy(home / "config/jvm.options", home / "jvm.options.stock")
    for file in (base_image.RECIPE / "opensearch.yml", base_image.RECIPE / "log4j2.properties"):
        shutil.copy(file, home / "config")
    for script in RECIPE.glob("*.sh"):
        shutil.copy(script, home)
    shutil.copy(RECIPE / "Dockerfile", context)
    if version.startswith("2."):
        _add_modules(version, home)
        shutil.copy(RECIPE / "jvm.options", home / "config")
    else:
        # 3.x has its modules, and keeps its jvm.options, whose Java agent rules out a class archive.
        (home / "make-class-archive.sh").write_text("#!/bin/sh\n")


def _add_modules(version: str, home: Path) -> None:
    for name, (artifact, plugin) in MODULES.items():
        module = home / "modules" / name
        node_home._copy_dependencies([("org.opensearch.plugin", artifact, version)], module)
        for jar in (home / "lib").glob("*.jar"):
            (module / jar.name).unlink(missing_ok=True)
        node_home.describe_module(version, module, plugin)
    write_file(home / "modules/lang-painless/plugin-security.policy", PAINLESS_POLICY)


def unpack(coordinates: str, target: Path) -> None:
    target.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as work:
        node_home._copy_artifact(coordinates, Path(work))
        run(["unzip", "-q", next(Path(work).glob("*.zip")), "-d", target])
