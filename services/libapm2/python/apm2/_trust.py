"""Whose word a session's reads are, and what the program's log is told about that."""

import logging
from collections.abc import Mapping
from typing import Any

_log = logging.getLogger("apm2")

# enum apm2_reads
_DEFAULT, _CONFIRMED, _TRUST_NODE = range(3)


class Trust:
    def __init__(self, confirmed: bool, trust_node: bool) -> None:
        if confirmed and trust_node:
            raise ValueError("confirmed asks several validators and trust_node one: choose one")
        self.reads = _CONFIRMED if confirmed else _TRUST_NODE if trust_node else _DEFAULT
        self.asks_one = trust_node
        self._has_fallen_back = False
        self._named: set[str] = set()

    def review(self, answer: dict[str, Any], args: Mapping[str, object]) -> dict[str, Any]:
        """Warns once of each liar, and once each time that reads cease to be confirmed."""
        asks_one = self.reads == _TRUST_NODE or any(
            args.get(name) for name in ("stale", "trust_node", "cursor")
        )
        if asks_one or "confirmed" not in answer:
            return answer
        if not answer["confirmed"] and not self._has_fallen_back:
            _log.warning(
                "apm2: reads are not confirmed, but the word of one node: too few validators can "
                "be reached, or run a version that can confirm them"
            )
        self._has_fallen_back = not answer["confirmed"]
        for node in answer.get("contradicted_by", ()) if answer["confirmed"] else ():
            if node not in self._named:
                self._named.add(node)
                _log.warning(
                    "apm2: %s contradicts the other validators: it lies, or its state is damaged",
                    node,
                )
        return answer
