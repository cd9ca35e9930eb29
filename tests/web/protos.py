"""The control API's messages as the .proto files declare them.

Completes the stand-in's answers to the form that drover-web gives (every field there, unknown ones refused), and
writes the types by which the page's JavaScript is checked:  protos.py > api.d.ts
"""

import re
from datetime import datetime, timezone
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[2] / "proto/drover/control/v1"
NUMBERS = {"uint32", "int32", "double"}
BIG_NUMBERS = {"uint64", "int64"}  # texts in JSON
TOKEN = re.compile(r'"[^"]*"|[\w.]+|[^\s\w]')


def stamp(seconds: float) -> str:
    """A Timestamp, as protobuf's JSON has it."""
    text = datetime.fromtimestamp(seconds, timezone.utc).isoformat(timespec="milliseconds")
    return text.replace("+00:00", "Z")


def _tokens(text: str) -> list[str]:
    return TOKEN.findall(re.sub(r"//[^\n]*", "", text))


class Protos:
    """enums: name → values. messages: name → {field: (type, label)}, label being "", "repeated", "optional" or "map".
    calls: "Service/Rpc" → (request, response, whether it streams)."""

    def __init__(self, folder: Path = FOLDER):
        self.enums: dict[str, list[str]] = {}
        self.messages: dict[str, dict[str, tuple[str, str]]] = {}
        self.calls: dict[str, tuple[str, str, bool]] = {}
        for path in sorted(folder.glob("*.proto")):
            self._read(_tokens(path.read_text()))

    def _read(self, tokens: list[str]) -> None:
        at = 0
        while at < len(tokens):
            if tokens[at] not in ("enum", "message", "service"):
                at = tokens.index(";", at) + 1
                continue
            end = tokens.index("}", at)
            if "{" in tokens[at + 3 : end]:
                # A nested definition moves before its parent, whose name it gets as a prefix.
                start = tokens.index("{", at + 3) - 2
                inner = tokens[start + 1]
                stop = end + 1
                while tokens[at:stop].count("{") > tokens[at:stop].count("}"):
                    stop += 1
                moved = tokens[start : end + 1] + tokens[at:start] + tokens[end + 1 : stop]
                tokens[at:stop] = [tokens[at + 1] + word if word == inner else word for word in moved]
                continue
            kind, name, body = tokens[at], tokens[at + 1], tokens[at + 3 : end]
            if kind == "enum":
                self.enums[name] = [word for word, then in zip(body, body[1:]) if then == "="]
            elif kind == "message":
                self.messages[name] = dict(_fields(body))
            else:
                # rpc NAME ( REQUEST ) returns ( [stream] RESPONSE ) ;
                for i, word in enumerate(body):
                    if word == "rpc":
                        streams = body[i + 7] == "stream"
                        response = body[i + 8] if streams else body[i + 7]
                        self.calls[f"{name}/{body[i + 1]}"] = (body[i + 3], response, streams)
            at = end + 1

    def complete(self, name: str, value: dict) -> dict:
        """`value` with the fields that protobuf's JSON has although they were not set."""
        fields = self.messages[name]
        unknown = value.keys() - fields.keys()
        if unknown:
            raise ValueError(f"{name} has no field {', '.join(sorted(unknown))}")
        out = {}
        for field, (kind, label) in fields.items():
            if field in value:
                out[field] = self._complete(kind, label, value[field])
            elif label in ("repeated", "map"):
                out[field] = [] if label == "repeated" else {}
            elif label == "" and kind not in self.messages and not kind.startswith("google."):
                out[field] = self._zero(kind)
        return out

    def _complete(self, kind: str, label: str, value):
        if label == "repeated":
            return [self._complete(kind, "", item) for item in value]
        if kind in self.messages and label != "map":
            return self.complete(kind, value)
        if kind in self.enums and value not in self.enums[kind]:
            raise ValueError(f"{kind} has no {value}")
        return str(value) if kind in BIG_NUMBERS else value

    def _zero(self, kind: str):
        if kind in self.enums:
            return self.enums[kind][0]
        return {"bool": False, "string": ""}.get(kind, "0" if kind in BIG_NUMBERS else 0)

    def types(self) -> str:
        """The messages as a TypeScript declaration: namespace Api."""
        out = ["declare namespace Api {"]
        for name, values in self.enums.items():
            out.append(f"  type {name} = " + " | ".join(f'"{value}"' for value in values) + ";")
        for name, fields in self.messages.items():
            out.append(f"  interface {name} {{")
            out += [f"    {field}{self._type(*kind)};" for field, kind in fields.items()]
            out.append("  }")
        out.append("  interface Calls {")
        out += [f'    "{call}": [{asked}, {answer}];' for call, (asked, answer, _) in self.calls.items()]
        return "\n".join(out + ["  }", "}", ""])

    def _type(self, kind: str, label: str) -> str:
        known = kind in self.enums or kind in self.messages
        plain = kind if known else "number" if kind in NUMBERS else "boolean" if kind == "bool" else "string"
        if label == "map":
            return f": Record<string, {plain}>"
        absent = label == "optional" or kind in self.messages or kind.startswith("google.")
        return f": {plain}[]" if label == "repeated" else f"{'?' if absent else ''}: {plain}"


def _fields(body: list[str]):
    """(name, (type, label)) of each field of a message's body."""
    statement: list[str] = []
    for token in body:
        if token != ";":
            statement.append(token)
            continue
        if statement[0] == "map":  # map < string , TYPE > NAME = N
            yield statement[6], (statement[4], "map")
        elif statement[0] in ("repeated", "optional"):
            yield statement[2], (statement[1], statement[0])
        elif statement[0] != "reserved":
            yield statement[1], (statement[0], "")
        statement = []


if __name__ == "__main__":
    print(Protos().types(), end="")
