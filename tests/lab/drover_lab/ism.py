"""The near-official image with the Job Scheduler plugin, and recipe/IsmStandInPlugin.java as a plugin that uses it."""

import tempfile
from pathlib import Path

from . import base_image, distribution, images, node_home, registry, settings
from .engine import DOCKER
from .shell import retry, run, say, write_file

REPOSITORY = "opensearch-ism"
VERSION = "2.19.1"
SOURCE = base_image.RECIPE / "IsmStandInPlugin.java"
DOCKERFILE = """ARG BASE
FROM ${BASE}
COPY --chown=1000 plugins/ /usr/share/opensearch/plugins/
"""


def ensure() -> None:
    """Builds and pushes it unless the cache has it."""
    distribution.ensure([VERSION])
    recipe = "\n".join([distribution.recipe_hash(), DOCKERFILE, SOURCE.read_text()])
    mark = images.MARKS / f"{REPOSITORY}-{VERSION}"
    if mark.exists() and mark.read_text() == recipe and registry.has(REPOSITORY, VERSION):
        return
    reference, base = images.reference(VERSION, REPOSITORY), images.reference(VERSION, distribution.REPOSITORY)
    say(f"building {reference}")
    with images.builder() as environment, tempfile.TemporaryDirectory(dir=settings.CACHE, prefix="image-") as work:
        _assemble(Path(work) / "plugins")
        write_file(Path(work) / "Dockerfile", DOCKERFILE)
        run([DOCKER, "build", "--network", "none", "--build-arg", f"BASE={base}", "-t", reference, work], env=environment)
        retry(f"pushing {reference}", lambda: run([DOCKER, "push", "-q", reference], env=environment))
    write_file(mark, recipe)


def _assemble(plugins: Path) -> None:
    scheduler, plugin = plugins / "opensearch-job-scheduler", plugins / "opensearch-index-management"
    distribution.unpack(f"org.opensearch.plugin:{scheduler.name}:{VERSION}.0:zip", scheduler)
    plugin.mkdir()
    with tempfile.TemporaryDirectory() as work:
        libraries, classes = Path(work) / "lib", Path(work) / "classes"
        node_home._copy_dependencies([("org.opensearch", "opensearch", VERSION)], libraries)
        run(["javac", "--release", "11", "-cp", f"{libraries}/*:{scheduler}/*", "-d", classes, SOURCE])
        extension = classes / "META-INF/services/org.opensearch.jobscheduler.spi.JobSchedulerExtension"
        write_file(extension, "org.opensearch.lab.IsmStandInPlugin\n")
        run(["jar", "--create", "--file", plugin / "stand-in.jar", "-C", classes, "."])
    node_home.describe_module(VERSION, plugin, "lab.IsmStandInPlugin")
    descriptor = plugin / "plugin-descriptor.properties"
    write_file(descriptor, f"{descriptor.read_text()}extended.plugins={scheduler.name}\n")
