"""The options that the benchmarks of scripts/bench have in common."""

import argparse

from bench_report import add_record_option


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def option_parser(name: str, runs: int | None = None) -> argparse.ArgumentParser:
    """With --runs if `runs`, its default, is given."""
    parser = argparse.ArgumentParser(prog=f"scripts/bench {name}")
    if runs is not None:
        parser.add_argument("--runs", type=positive, default=runs)
    add_record_option(parser)
    parser.add_argument("--log", required=True)
    return parser
