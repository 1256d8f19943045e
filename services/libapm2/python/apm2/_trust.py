"""Whose word a session's reads are, and which nodes the program's log has named as liars."""

import logging
from typing import Any

_log = logging.getLogger("apm2")

# enum apm2_reads
_CONFIRMED, _TRUST_NODE = 1, 2


class Trust:
    def __init__(self, confirmed: bool, trust_node: bool) -> None:
        if confirmed and trust_node:
            raise ValueError("confirmed asks several validators and trust_node one: choose one")
        self.reads = _TRUST_NODE if trust_node else _CONFIRMED
        self.asks_one = trust_node
        self._named: set[str] = set()

    def review(self, answer: dict[str, Any]) -> dict[str, Any]:
        """Warns once of each liar."""
        for node in answer.get("contradicted_by", ()) if answer.get("confirmed") else ():
            if node not in self._named:
                self._named.add(node)
                _log.warning(
                    "apm2: %s contradicts the other validators: it lies, or its state is damaged",
                    node,
                )
        return answer
