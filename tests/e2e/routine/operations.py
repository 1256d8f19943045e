"""The table of the drill's operations, and the changing commands that are excused from it."""

import dataclasses
from collections.abc import Callable

import change_gateways as gateways
import change_nodes as nodes
import change_rights as rights
import change_validators as validators


@dataclasses.dataclass(frozen=True)
class Operation:
    run: Callable
    commands: list[str]  # The drill fails if `run` leaves one of them out.
    is_short: bool = False  # It is also in the short form.
    parameter: Callable | None = None  # It needs this parameter in genesis, and comes first.

    @property
    def name(self):
        return self.run.__name__


PLAN = ["namespace plan", "governance submit"]
PARAMETER = ["governance set-parameter"]
REMOVAL = ["dev add-node", "consensus remove-validator"]

OPERATIONS = [
    Operation(rights.raise_quotas, PLAN, is_short=True),
    Operation(rights.change_members_rights, PLAN),
    Operation(rights.expel_member, PLAN),
    Operation(rights.expel_greedy_member, PLAN),
    Operation(rights.replace_stolen_key, PLAN),
    Operation(rights.replace_lost_keys, PLAN),
    Operation(rights.end_lease, PLAN),
    Operation(rights.change_joint_policy, PLAN),
    Operation(rights.rotate_while_signing, [*PLAN, "key rotate"], is_short=True),
    Operation(rights.rotate_members_keys, ["key rotate"]),
    Operation(rights.rotate_programs_keys, ["key rotate"]),
    Operation(rights.rotate_key_elsewhere, ["key rotate"]),
    Operation(rights.name_key, ["key name"]),
    Operation(rights.amend_capability, ["capability amend"], is_short=True),
    Operation(rights.narrow_capability, ["capability grant", "capability amend"]),
    Operation(rights.limit_ttl, [*PLAN, "capability amend"]),
    Operation(rights.revoke_capability, ["capability delegate", "capability revoke"]),
    Operation(rights.change_own_policy, ["approval policy", "approval approve-policy"]),
    Operation(rights.change_type, ["schema register", "schema retire"]),
    Operation(rights.change_approved_type, ["schema register", "schema approve"]),
    Operation(rights.replace_root, ["namespace create", "namespace replace-root"]),
    Operation(rights.change_clock, ["namespace set"]),
    Operation(gateways.renew_callers, ["gateway renew"], is_short=True),
    Operation(gateways.rotate_token, ["gateway rotate"]),
    Operation(gateways.revoke_caller, ["gateway add", "gateway revoke"], is_short=True),
    Operation(gateways.move_keys, ["etcd import", "etcd export"]),
    Operation(gateways.reload_gateways, []),
    Operation(gateways.restart_gateways, []),
    Operation(gateways.restart_gateways_slowly, [], is_short=True),
    Operation(nodes.restart_consensus, ["service restart"]),
    Operation(nodes.restart_other_services, ["service restart"], is_short=True),
    Operation(nodes.restart_postgresql, [], is_short=True),
    Operation(nodes.stop_and_start_services, ["service stop", "service start"]),
    Operation(nodes.restart_host, ["dev down", "dev restart"]),
    Operation(nodes.migrate_database, ["db migrate"]),
    Operation(nodes.restore_schemas, ["schema handshake"]),
    Operation(nodes.anchor_observations, ["observe anchor"]),
    Operation(nodes.prune_and_refill, ["ledger prune", "sync from-state", "ledger refill"]),
    Operation(nodes.repair_ledger, ["ledger repair"]),
    Operation(
        validators.put_new_rules_in_force,
        [*PARAMETER, "governance approve"],
        parameter=validators.previous_rules,
    ),
    Operation(validators.raise_limits, PARAMETER),
    Operation(validators.raise_revisions, PARAMETER),
    Operation(validators.withdraw_proposal, ["governance withdraw"]),
    Operation(validators.void_proposal, ["governance withdraw"]),
    Operation(validators.replace_t0, ["governance replace-t0"]),
    Operation(validators.transfer_leadership, ["consensus transfer-leadership"]),
    Operation(validators.accept_clocks, ["consensus accept-clock"]),
    Operation(validators.replace_validator, ["consensus add-validator", *REMOVAL]),
    Operation(
        validators.replace_validator_by_invitation,
        ["consensus invite", "consensus join", "governance approve", *REMOVAL],
    ),
    Operation(validators.rotate_all_keys, ["consensus rotate-key"]),
    Operation(validators.move_all_validators, ["consensus change-address"], is_short=True),
    Operation(validators.reinstate_validator, ["consensus reinstate"]),
    Operation(validators.pause_and_resume, ["consensus pause", "consensus resume"]),
    Operation(validators.recover_after_pause, ["consensus pause", "consensus recover"]),
    Operation(validators.recover_with_new_keys, ["node restore", "consensus recover"]),
    Operation(
        validators.recover_on_new_hosts,
        ["node restore", "consensus recover", "consensus find"],
        is_short=True,
    ),
]

EXCUSED = {
    "dev up": "It founds the drill's cluster. Later it would also start the removed validators.",
    "node init": "It prepares a host that no cluster knows yet.",
    "node join": "It runs `node init`, and then `consensus join`, which is in the drill.",
    "node upgrade": "It needs an installed node, as in `scripts/accept --upgrade`. It migrates the "
    "database and restarts the node, and both are in the drill.",
    "governance rewind-time": "It does nothing unless all clocks were far ahead. "
    "test_clock_rewind.sh keeps a holder and a waiter running through it.",
    "consensus byzantine-evidence ack": "It needs a validator that has lied, and only marks a row "
    "in one node's table of evidence, which no client reads.",
}
