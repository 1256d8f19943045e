"""Operations on the validators, the T0 keys and the parameters, and recoveries."""

import pathlib
import re
import time

from change_gateways import restart_gateways
from consortium import Process, repeated, require, until

RULES = pathlib.Path(__file__).resolve().parents[3] / "common/pure/governance/rules.h"

# ---- proposals ----


def await_proposal(site, node, proposal):
    asking = site.dir, "governance show", "--node", node, proposal
    until(f"{node} knows the proposal", lambda: site.attempt(*asking).returncode == 0)


def propose_parameter(site, node, setting):
    line = "governance set-parameter", setting, "--key", "core.pem", "--json"
    return site.on_node(node, *line)["id"]


def raised(site, name):
    value = site.by("core", "governance parameters", "--json")["parameters"][name]
    return f"{name}={value + 1000}"


def newest_rules():
    return max(map(int, re.findall(r"#define RULES_\w+ (\d+)u", RULES.read_text())))


def previous_rules():
    return f"rules_version={newest_rules() - 1}"


def put_new_rules_in_force(drill):
    site = drill.site
    proposal = propose_parameter(site, site.any_node(), f"rules_version={newest_rules()}")
    quorum = site.status(site.any_node())["quorum_threshold"]
    for node in site.shuffled_nodes()[:quorum]:
        await_proposal(site, node, proposal)
        site.on_node(node, "governance approve", proposal, "--key", "core.pem")
    for node in site.nodes:
        until(
            f"{node} has the new rules",
            lambda node=node: site.status(node).get("rules_version") == newest_rules(),
        )


def raise_limits(drill):
    drill.site.decide("governance set-parameter", raised(drill.site, "leases_max"))
    drill.site.decide("governance set-parameter", raised(drill.site, "objects_max"))


def raise_revisions(drill):
    """After a recovery they are higher already, and stay as they are."""
    drill.site.decide("governance set-parameter", "revisions=1000000")


def withdraw_proposal(drill):
    site = drill.site
    node = site.any_node()
    proposal = propose_parameter(site, node, raised(site, "actors_max"))
    site.on_node(node, "governance withdraw", proposal, "--unlist")


def void_proposal(drill):
    site = drill.site
    site.file["shared"][0]["leases_max"] += 1
    plan = site.sign_plan()
    site.file["shared"][0]["leases_max"] -= 1
    site.decide("governance withdraw", plan)
    refused = site.attempt(site.office, "governance submit", plan, "--key", "core.pem")
    require("PROPOSAL_VOID" in refused.stdout + refused.stderr, f"the plan is not void: {refused}")


def replace_t0(drill):
    site = drill.site
    names = [site.unique("t0-") for _ in range(4)]
    keys = repeated("--t0-key", [site.new_key(name) for name in names])
    new = [f"{name}.pem" for name in names[:3]]
    site.decide("governance replace-t0", *keys, "--threshold", 3, *repeated("--approve-with", new))
    site.t0 = new
    site.await_nodes()


# ---- validators ----


def transfer_leadership(drill):
    site = drill.site
    leader = site.leader()
    site.on_node(leader, "consensus transfer-leadership", "--to", site.any_node(but=leader))


def accept_clocks(drill):
    for node in drill.site.nodes:
        drill.site.on_node(node, "consensus accept-clock")


def retire_a_validator(drill, newcomer):
    """The newcomer has joined. An old validator leaves, and its host is switched off."""
    site = drill.site
    site.addresses[newcomer["node"]] = newcomer["address"]
    site.await_nodes()
    drill.settle()
    old = site.any_node(but=newcomer["node"])
    del site.addresses[old]
    site.decide("consensus remove-validator", "--id", old)
    site.await_nodes()
    site.on_node(old, "dev down", old)


def replace_validator(drill):
    site = drill.site
    newcomer = site.run(site.dir, "dev add-node", "--json")
    site.decide("consensus add-validator", "--key-file", site.card(newcomer["node"]))
    retire_a_validator(drill, newcomer)


def replace_validator_by_invitation(drill):
    site = drill.site
    newcomer, host = site.run(site.dir, "dev add-node", "--json"), site.any_node()
    token = site.on_node(host, "consensus invite", "--id", newcomer["node"]).strip()
    line = "consensus join", "--node", newcomer["node"], "--token", token
    join = Process("join", site.argv(site.dir, *line))

    def asked():
        join.require_running()
        return re.search(r"governance approve (\w+)", join.printed() + join.said())

    site.on_node(host, "governance approve", until("the request", asked)[1], *site.approval())
    join.require_success()
    retire_a_validator(drill, newcomer)


def rotate_all_keys(drill):
    site = drill.site
    for node in site.shuffled_nodes():
        key = site.unique("validator") + ".pem"
        site.run(site.dir, "consensus keygen", "--output", key)
        site.decide("consensus rotate-key", "--key-file", key, node=node)
        site.await_nodes()
        drill.settle()


def give_new_address(site, node):
    last = max(int(address.rsplit(".", 1)[1]) for address in site.addresses.values())
    address = site.addresses[node] = f"{site.net}.{max(last, 100) + 1}"
    config = site.config(node)
    config.write_text(re.sub(r"(?m)^(address|listen):.*", rf"\1: {address}", config.read_text()))


def move_all_validators(drill):
    site = drill.site
    for node in site.shuffled_nodes():
        give_new_address(site, node)
        site.on_node(node, "consensus change-address")
        site.await_nodes()
        drill.settle()


def reinstate_validator(drill):
    """Its safety record is lost."""
    site = drill.site
    node = site.any_node()
    site.on_node(node, "service stop", "consensus")
    (site.dir / node / "keys" / f"{node}.safety").unlink()
    site.attempt(site.dir, "service start", "--node", node, "consensus", "--timeout", "1s")
    until(f"{node} observes", lambda: site.status(node).get("observing"))
    site.decide("consensus reinstate", node=node)
    site.await_nodes()


# ---- outages ----


def pause_and_resume(drill):
    site = drill.site
    with drill.outage():
        for node in site.nodes:
            site.on_node(node, "consensus pause")
        time.sleep(1)
        for node in site.nodes:
            site.on_node(node, "consensus resume")


def recover(site):
    """From the highest block, with all validators, even one that is down."""
    for node in site.nodes:
        until(f"{node} has loaded", lambda node=node: site.status(node).get("loading") is False)
    highest = max(site.nodes, key=lambda node: site.status(node)["height"])
    cards = repeated("--card", map(site.card, site.nodes + site.absent))
    approvals = repeated("--approve-with", site.t0)
    site.on_node(highest, "consensus recover", *cards, *approvals, "--timeout", "60s")
    site.await_nodes()


def pause_and_recover(drill):
    site = drill.site
    with drill.recovery():
        for node in site.nodes:
            site.on_node(node, "consensus pause")
        until(
            "the nodes stand at one block",
            lambda: len({site.status(node)["height"] for node in site.nodes * 2}) == 1,
        )
        recover(site)


def recover_after_pause(drill):
    """The history that the gateways then load reaches back across two jumps of the revisions."""
    for _ in range(2):
        pause_and_recover(drill)
        drill.settle()
    restart_gateways(drill)


def lose_all_keys(site):
    for node in site.nodes:
        site.on_node(node, "service stop")
        for file in (site.dir / node / "keys").iterdir():
            file.unlink()


def restore_and_recover(site):
    for node, address in site.addresses.items():
        host = "--config", site.config(node), "--id", node, "--address", address
        site.on_node(node, "node restore", "--genesis", site.dir / "genesis.json", *host)
        site.attempt(site.dir, "service start", "--node", node, "--timeout", "1s")
    recover(site)


def recover_with_new_keys(drill):
    """The programs find the new validators at the old addresses."""
    with drill.recovery():
        lose_all_keys(drill.site)
        restore_and_recover(drill.site)


def recover_on_new_hosts(drill):
    """The keys and the addresses are new, so each client's host runs `consensus find`."""
    site = drill.site
    with drill.recovery():
        lose_all_keys(site)
        for node in site.nodes:
            give_new_address(site, node)
        restore_and_recover(site)
        for host in *site.hosts, drill.login.named_genesis():
            site.find(host)
