"""man_page.py OUTPUT.gz [EMULATOR] PROGRAM: writes a man page from the help of PROGRAM and all its subcommands."""

import gzip
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

# A term at column 2, and its description on the same line or on the more deeply indented lines below.
ENTRY = re.compile(r"^  (\S.*?)(?:  +(.*))?$((?:\n   +.*)*)", re.MULTILINE)
SECTIONS = {"Exit codes:": "EXIT STATUS", "Environment:": "ENVIRONMENT", "Files:": "FILES"}


def escape(text: str) -> str:
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq").replace("`", r"\(ga")
    text = re.sub(r"[^\x00-\x7f]", lambda match: f"\\[u{ord(match[0]):04X}]", text)
    return re.sub(r"^\.", r"\\&.", text, flags=re.MULTILINE)


def output_of(program: list[str], *arguments: str) -> str:
    text = subprocess.check_output([*program, *arguments], encoding="utf-8")
    return text.replace(program[-1], Path(program[-1]).name).strip()


def describe(program: list[str], words: list[str]) -> Iterator[str]:
    """The roff lines of one command, followed by those of its subcommands."""
    name = Path(program[-1]).name
    request = ["help", *(words or ["all"])] if name == "drover" else [*words, "--help"]
    summary, rest = output_of(program, *request).split("Usage: ", 1)
    usage, *blocks = re.split(r"\n\n+", rest)
    summary = summary.strip()
    if words:
        yield from (f".SS {escape(' '.join([name, *words]))}", escape(summary), ".PP", f".B {escape(usage)}")
    else:
        yield from (".SH NAME", escape(f"{name} - {summary.splitlines()[0]}"), ".SH SYNOPSIS", f".B {escape(usage)}")
        yield from (".SH DESCRIPTION", escape(summary))
    subcommands = []
    for block in blocks:
        heading = block.partition("\n")[0]
        if heading == "Subcommands:":
            subcommands = [entry[1].split(",")[0] for entry in ENTRY.finditer(block)]
        elif heading in ("Options:", "Arguments:") or heading.endswith(" options:"):
            for term, first, more in ENTRY.findall(block):
                if not (words and "--help" in term):
                    yield from (".TP", f"\\fB{escape(term)}\\fR", escape(" ".join((first + more).split())))
        elif heading in SECTIONS:
            yield from (f".SH {SECTIONS[heading]}", ".nf", escape(block.partition("\n")[2]), ".fi")
        else:
            yield from (".PP", ".nf", escape(block), ".fi")
    if subcommands and not words:
        yield ".SH COMMANDS"
    for subcommand in subcommands:
        yield from describe(program, [*words, subcommand])


def main() -> None:
    target, *program = sys.argv[1:]
    title = f'.TH {Path(program[-1]).name.upper()} 1 "" "{output_of(program, "--version")}" Drover'
    page = "\n".join([title, ".nh", ".ad l", *describe(program, []), ""])
    Path(target).write_bytes(gzip.compress(page.encode(), mtime=0))


if __name__ == "__main__":
    main()
