"""Which kind of holder is ended in which way, drawn from a seed."""

NATIVE = ["command", "c", "threads", "asyncio", "http", "session"]
GO = ["mutex", "election"]
ETCD = ["lock-service", "election-service", "recipe", *GO]
KINDS = NATIVE + ETCD
THROUGH_GATEWAY = ["http", "session", *ETCD]

ENDINGS = [
    *("release", "recall", "force", "expire", "revoke", "expel"),
    *("kill", "freeze", "container", "nat", "gateway", "restore", "restore"),
]
# Only a client that sends its own renewals can omit them, and only these use a gateway.
ONLY_FOR = {"expire": THROUGH_GATEWAY, "gateway": THROUGH_GATEWAY}
# A session outlives a lease that is taken from it, so every plan has these.
FIXED = [("session", "recall"), ("session", "force")]


def draw(chance, kinds, endings):
    """The endings of each kind, in order. A native holder and one of etcd get each ending."""
    plan = {kind: [] for kind in kinds}
    for kind, ending in FIXED:
        if kind in kinds and ending in endings:
            plan[kind].append(ending)
    for ending in sorted(endings, key=lambda ending: ending not in ONLY_FOR):
        for family in [KINDS] if ending == "restore" else [NATIVE, ETCD]:
            able = [kind for kind in kinds if kind in family and may_get(plan, kind, ending)]
            chance.shuffle(able)
            if able:
                plan[min(able, key=lambda kind: len(plan[kind]))].append(ending)
    for own in plan.values():
        own[:] = chance.sample(own, len(own)) or ["release"]
    return plan


def may_get(plan, kind, ending):
    return kind in ONLY_FOR.get(ending, KINDS) and ending not in plan[kind]
