"""The near-official image with the k-NN plugin. Maven Central lacks its native libraries, so only the engine lucene stores vectors."""

import tempfile
from collections.abc import Sequence
from pathlib import Path

from . import distribution, images, registry, settings
from .engine import DOCKER
from .shell import LabError, retry, run, say, write_file

REPOSITORY = "opensearch-knn"
VERSIONS = ("2.19.1", "3.5.0")
DOCKERFILE = """ARG BASE
FROM ${BASE}
COPY --chown=1000 plugin/ /usr/share/opensearch/plugins/opensearch-knn/
"""


def ensure(versions: Sequence[str]) -> None:
    """Builds and pushes the images that the cache lacks, and those below them."""
    for version in versions:
        if version not in VERSIONS:
            raise LabError(f"there is no {REPOSITORY} image for {version}; use {' or '.join(VERSIONS)}")
    distribution.ensure(versions)
    recipe = f"{distribution.recipe_hash()}\n{DOCKERFILE}"
    for version in versions:
        mark = images.MARKS / f"{REPOSITORY}-{version}"
        if not (mark.exists() and mark.read_text() == recipe and registry.has(REPOSITORY, version)):
            _build(version)
            write_file(mark, recipe)


def _build(version: str) -> None:
    reference, base = images.reference(version, REPOSITORY), images.reference(version, distribution.REPOSITORY)
    say(f"building {reference}")
    with images.builder() as environment, tempfile.TemporaryDirectory(dir=settings.CACHE, prefix="image-") as work:
        distribution.unpack(f"org.opensearch.plugin:opensearch-knn:{version}.0:zip", Path(work) / "plugin")
        write_file(Path(work) / "Dockerfile", DOCKERFILE)
        run([DOCKER, "build", "--network", "none", "--build-arg", f"BASE={base}", "-t", reference, work], env=environment)
        retry(f"pushing {reference}", lambda: run([DOCKER, "push", "-q", reference], env=environment))
