/*
 * Histories with the rarer changes of the state give the roots and saved states of release 0.3.0.
 *
 * The model of execution has no hashes, but validators of different releases have to agree on every
 * byte. Each expected digest covers the root, the outcomes and the saved state of all blocks. It
 * was computed by compiling this file with the headers and libraries of that release.
 */
#include "tests/support/unit.h"

#include "services/consensus/authority/governance/validator.h"
#include "tests/support/authority_history.h"
#include "tests/support/crowd_world.h"
#include "tests/support/type_rig.h"

#define SMALL_LIMITS                                                                               \
    ((struct authority_limits){                                                                    \
        .leases = 24, .capabilities = 20, .actors = 20, .objects = 24, .object_cells = 40})

static struct hash digest;

static void add_to_digest(const struct world *world, const struct wire_header *header)
{
    static uint8_t memory[MIB];
    struct state_bytes saved = {.data = memory, .capacity = sizeof(memory)};

    if (header->height <= WORLD_TWIN_HEIGHT_MAX || header->height % 256 == 0)
        ck_assert(twin_save(world->execution, &saved));
    const struct span parts[] = {hash_span(&digest), hash_span(&world->executed.state_root),
                                 world->executed.outcomes, state_bytes_span(&saved)};
    digest = hash_tagged("test/history", parts, N_ELEMENTS(parts));
}

static void set(struct world *world, const char *assignment)
{
    EXPECT(crowd_set(world, assignment), APPLIED);
}

static void rewind_by(struct world *world, uint64_t ms)
{
    set(world, PARAMETER_REWIND);
    world->time_ms -= ms;
    (void)world_apply(world);
}

/* ---- validators ---- */

static void approve_card(struct world *world, unsigned int n, unsigned int generation)
{
    uint8_t card[CARD_BYTES_MAX];
    const union event_payload payload = {
        .ValidatorAdded = {.card = card_bytes(n, generation, card),
                           .expires_at_ms = world->time_ms + SOON_MS,
                           .approvals = approved_by_t0(2)}};

    EXPECT(world_do(world, 1, EVENT_ValidatorAdded, &payload), APPLIED);
}

static void candidates(struct world *world)
{
    uint8_t card[CARD_BYTES_MAX];

    approve_card(world, 10, 0);
    approve_card(world, 10, 0);
    approve_card(world, 10, 1);
    approve_card(world, 5, 0);
    EXPECT(replace(world, EVENT_ValidatorKeyRotated, card_bytes(3, 1, card), instance_of(3, 0)),
           APPLIED);
    EXPECT(enter(world, 10, 1), APPLIED); /* between "v1" and "v2" */
    EXPECT(remove_validator(world, 5, approved_by_t0(2)), APPLIED);
    EXPECT(remove_validator(world, 1, approved_by_t0(2)), APPLIED);
    approve_card(world, 1, 1);
    EXPECT(enter(world, 1, 1), APPLIED); /* before "v10" */
    for (unsigned int i = 0; i < CANDIDATES_MAX; i++)
        approve_card(world, 20 + i, 0);
    world->time_ms += SOON_MS;
    approve_card(world, 6, 0);
}

/* Each part of a member changes alone, and then a candidate joins. */
static void recoveries(struct world *world)
{
    struct members next;

    approve_card(world, 7, 0);
    for (unsigned int i = 0; i < 70; i++) {
        authority_members(world->authority, &next);
        next.rules = i == 5 ? 0 : world->rules;
        next.n -= i == 5;
        if (i == 1)
            next.list[0].key.b[9]++;
        if (i == 2)
            next.list[1].instance.b[9]++;
        if (i == 3)
            next.list[2].card.b[9]++;
        if (i == 4)
            next.list[next.n++] =
                (struct member){card_digest(text("v7")), validator_key(7, 0), instance_of(7, 0)};
        if (i == 0 && world->rules >= RULES_RAISED_REVISIONS)
            set(world, PARAMETER_RAISE_REVISIONS);
        if (i == 8)
            rewind_by(world, 100000);
        execution_recover(world->execution, &next);
        pass_time(world, i % 2);
    }
}

/* The rings of former keys and of recent blocks wrap around. */
static void many_rotations(struct world *world)
{
    uint8_t card[CARD_BYTES_MAX];

    for (unsigned int i = 0; i < FORMER_VALIDATORS_MAX + 256; i++) {
        world->time_ms += APPROVAL_LIFE_MAX_MS / 1000;
        EXPECT(replace(world, EVENT_ValidatorKeyRotated, card_bytes(3, i + 1, card),
                       instance_of(3, i)),
               APPLIED);
    }
}

/* ---- types ---- */

/* Three keys approve, from the actor `first` on. */
static const char *policy(unsigned int first, unsigned int need)
{
    static char definition[1024];
    char keys[3][65];

    for (unsigned int i = 0; i < 3; i++)
        hex_encode(actor_key(first + i).b, sizeof(struct key), keys[i]);
    (void)snprintf(definition, sizeof(definition),
                   "{'type':'a','approvers':{'need':%u,'keys':['%s','%s','%s']},'states':{"
                   "'pending':{'lapse':{'after_ms':90000,'to':'none'}},'denied':{},"
                   "'approved':{'lapse':{'after_ms':50000,'to':'denied'}}},'steps':{"
                   "'a.Asked':{'from':['none','denied'],'to':'pending'},"
                   "'a.Used':{'from':'approved','to':'none'},"
                   "'a.Vote':{'from':'pending','to':'approved','approval':{'denied':'denied'}}}}",
                   need, keys[0], keys[1], keys[2]);
    return definition;
}

static void change_policy(struct world *world, unsigned int actor)
{
    const uint32_t choice = roll(world, 3);
    const char *next = policy(2 + choice / 2, 1 + choice % 2);
    const union event_payload consent = {
        .SchemaApproved = {text("r/"), digest_of(next), version_for(world, "r/").digest}};

    (void)DEFINE(world, "r/", next, .proposal = 1);
    (void)world_do(world, actor, EVENT_SchemaApproved, &consent);
    (void)do_register(world, actor % 2 == 0 ? 0 : 6, "r/", next);
}

static void change_capability(struct world *world, unsigned int subject)
{
    static const char *const prefixes[] = {"", "r", "r/", "x"};
    const struct crowd_name id = crowd_name(roll(world, 6));
    union event_payload grant = {
        .CapabilityGranted = {.capability_id = text(id.text),
                              .subject = actor_key(subject),
                              .resource_prefix = text(prefixes[roll(world, 4)])}};

    add_rights(&grant.CapabilityGranted.rights, "adjudication/vote");
    (void)do_revoke(world, 0, id.text);
    (void)world_do(world, roll(world, 3) == 0 ? 6 : 0, EVENT_CapabilityGranted, &grant);
}

static void team_step(struct world *world)
{
    static const enum step_vote votes[] = {STEP_VOTE_YES, STEP_VOTE_YES, STEP_VOTE_YES,
                                           STEP_VOTE_NO, STEP_VOTE_RETRACT};
    const uint32_t kind = roll(world, 16), actor = 2 + roll(world, 5);
    const char *name = roll(world, 2) == 0 ? "r/1" : "r/2";
    const union event_payload naming = {.KeyNamed = {actor_key(actor), text(&"n"[roll(world, 2)])}};

    if (kind < N_ELEMENTS(votes))
        (void)STEP(world, actor, "a.Vote", name,
                   .with = {.vote = votes[kind],
                            .request = object_of(world, text(name)).typed.request_revision});
    else if (kind < 8)
        (void)STEP(world, actor, kind == 7 ? "a.Used" : "a.Asked", name);
    else if (kind < 10)
        change_policy(world, actor);
    else if (kind < 12)
        change_capability(world, actor);
    else if (kind == 12)
        (void)world_do(world, 0, EVENT_KeyNamed, &naming);
    else if (kind < 15)
        pass_time(world, 30000);
    else
        rewind_by(world, UINT64_C(10000) * actor);
}

static void teams(struct world *world)
{
    EXPECT(do_grant(world, 0, "lead", 6, "*/*"), APPLIED);
    EXPECT(do_register(world, 6, "r/", policy(2, 2)), APPLIED);
    for (unsigned int actor = 2; actor <= 5; actor++)
        EXPECT(do_grant(world, 0, crowd_name(10 + actor).text, actor, "object/write"), APPLIED);
    while (world->height < 4 * WORLD_TWIN_HEIGHT_MAX) {
        if (world->height > 100)
            world->rules = RULES_TEAMS;
        team_step(world);
    }
}

/* ---- leases ---- */

static void hold_with_grace(struct world *world, const char *resource, uint64_t ttl_ms)
{
    (void)do_issue(world, 0, resource, ttl_ms);
    const union event_payload renewal = {
        .LeaseRenewedWithGrace = {text(resource), grant_of(world, resource), ttl_ms}};

    (void)world_do(world, 0, EVENT_LeaseRenewedWithGrace, &renewal);
}

/* All times are whole seconds, so that they often meet a bound exactly. */
static void outages(struct world *world)
{
    set(world, PARAMETER_RAISE_REVISIONS);
    while (world->height < 4 * WORLD_TWIN_HEIGHT_MAX) {
        const struct crowd_name name = crowd_name(roll(world, 4));
        const uint32_t kind = roll(world, 16), ms = 1000 * (1 + roll(world, 12));
        const union event_payload wish = issue_of(name.text, "waiter", ms);

        if (kind < 4)
            hold_with_grace(world, name.text, ms);
        else if (kind == 4)
            (void)world_do(world, 1, EVENT_LeaseAwaited, &wish);
        else if (kind == 5)
            rewind_by(world, UINT64_C(5) * ms);
        else
            pass_time(world, kind < 8 ? 3 * ms : 1000);
    }
}

/* ---- everything, in small tables ---- */

static void mixture(struct world *world)
{
    struct history history = {.n_changes = 0};

    for (uint64_t step = 0; step < 600; step++)
        history_step(world, &history, world->rules << 32 | step);
}

static void upgrades(struct world *world)
{
    struct history history = {.n_changes = 0};

    for (uint64_t step = 0; step < 160; step++) {
        world->rules = 1 + step / 40;
        history_step(world, &history, step);
        if (step == 90)
            set(world, "leases_max=40000");
    }
}

static const struct {
    void (*play)(struct world *world);
    uint64_t first_rules;
    const char *digest;
} histories[] = {
    {candidates, 4, "e0b52a65093166ed207930222d8da929d054eded4ed828d654f3bb2fc9eb5cd0"},
    {recoveries, 3, "84e48862b8170a11ba27eb82fbaf5dc4a45ff8e0ad3139256536f03415ad96e3"},
    {recoveries, 4, "c36cdbba768e4c3487ac5c1af66082fa626d1890d4609a81c2b1cf78263aa69d"},
    {many_rotations, 4, "0963259b15520599bc24987806d187ff7db4210b57bb02cf22cbc020776364e0"},
    {teams, 3, "7cd6a7ee752c14731ac1274f3279cd936925f3140154e8dda84cc1989eb64176"},
    {teams, 4, "b71c3f2aff651f574e20f124bfb0da62214f6f7b58f6268c571295551686a33e"},
    {outages, 4, "7b6e41b42d678c32d53c71cacc44bcd9154b079e111eac77cdc20f6bba9102d7"},
    {mixture, 1, "001a00c18d7168831fd702ac093d1840ccd69e40f311ee328077c3965b54bca8"},
    {mixture, 2, "77cd7034a641b1bc2024d6783514b4e638ac65e79d8412b431de1a186fe13e30"},
    {mixture, 3, "fe6d952e537bae3fbc2c7afd2a2110b0eb37a28417ee23cbe89eb6f841e57e8f"},
    {mixture, 4, "f5b3431daa5ad785ab1ff80a51e3f12d0ba276b8a3f76419453ba802be459743"},
    {upgrades, 1, "9804a22d01ff1e971ce77e70365bccb06f17819126baa36f47e131409d5fade6"},
};

START_TEST(a_history_gives_the_released_digest)
{
    struct authority_limits limits = SMALL_LIMITS;

    limits.leases_reserved = 40000;
    n_validators = 4;
    world_watcher.block = add_to_digest;
    struct world *world = world_with(limits);
    world->random = world->rules = histories[_i].first_rules;
    (void)world_apply(world);
    histories[_i].play(world);
    const struct hash_text found = hash_to_text(&digest);
    ck_assert_str_eq(found.text, histories[_i].digest);
}
END_TEST

UNIT_MAIN("released_history", nullptr, worlds_end, {
    tcase_add_loop_test(tc, a_history_gives_the_released_digest, 0, N_ELEMENTS(histories));
})
