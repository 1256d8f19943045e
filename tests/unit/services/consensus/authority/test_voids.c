/* voids: T0 takes back one proposal by its id, or its approvals of all that are bound to old keys.
 */
#include "services/consensus/authority/governance/voids.h"

#include "services/consensus/authority/submission/permit.h"
#include "tests/support/validators_world.h"

constexpr uint64_t START_MS = 1800000000000;
constexpr uint64_t HOUR_MS = 3600000;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;

static struct world *world_under(uint64_t rules)
{
    struct world *world = world_of_validators(4);

    world->rules = rules;
    world->time_ms = START_MS;
    (void)world_apply(world);
    return world;
}

static void apply_at(struct world *world, uint64_t time_ms)
{
    world->time_ms = time_ms;
    (void)world_apply(world);
}

/* ---- a proposal of each kind ---- */

static const enum event_type kinds[] = {
    EVENT_ValidatorAdded,   EVENT_ValidatorRemoved, EVENT_ValidatorKeyRotated,
    EVENT_ParameterChanged, EVENT_NamespaceCreated, EVENT_NamespaceRootReplaced,
    EVENT_RootActsApproved, EVENT_ProposalVoided,   EVENT_RootSetChanged,
};

static union event_payload t0_change(const struct world *world, uint32_t first, uint32_t threshold,
                                     uint64_t expires_at_ms)
{
    static struct key keys[3];

    for (uint32_t i = 0; i < N_ELEMENTS(keys); i++)
        keys[i] = t0_key((first + i) % 3);
    return (union event_payload){.RootSetChanged = {span_of(keys, sizeof(keys)), threshold,
                                                    t0_digest(authority_t0(world->authority)),
                                                    expires_at_ms, approved_by_t0(3)}};
}

static union event_payload proposal_of(const struct world *world, enum event_type type,
                                       uint64_t end_ms, struct span by)
{
    static uint8_t card[CARD_BYTES_MAX];
    const uint64_t n_roots_changed = authority_root_changes(world->authority, text("payments"));
    const uint64_t n_parameters = authority_parameter_changes(world->authority);

    if (type == EVENT_ValidatorAdded)
        return (union event_payload){.ValidatorAdded = {card_bytes(9, 0, card), end_ms, by}};
    if (type == EVENT_ValidatorRemoved)
        return (union event_payload){
            .ValidatorRemoved = {text("v1"), instance_of(1, 0), end_ms, by}};
    if (type == EVENT_ValidatorKeyRotated)
        return (union event_payload){
            .ValidatorKeyRotated = {card_bytes(1, 1, card), instance_of(1, 0), end_ms, by}};
    if (type == EVENT_ParameterChanged)
        return (union event_payload){
            .ParameterChanged = {text("reads_open=0"), n_parameters + 1, end_ms, by}};
    if (type == EVENT_NamespaceCreated)
        return (union event_payload){.NamespaceCreated = {text("new"), actor_key(1), end_ms, by}};
    if (type == EVENT_NamespaceRootReplaced)
        return (union event_payload){.NamespaceRootReplaced = {text("payments"), text("root-p"),
                                                               joint_root_key, n_roots_changed + 1,
                                                               0, 0, end_ms, by}};
    if (type == EVENT_RootActsApproved)
        return (union event_payload){.RootActsApproved = {text("payments"), n_roots_changed + 1,
                                                          bundle_events_hash(nullptr, 0), end_ms,
                                                          by}};
    if (type == EVENT_ProposalVoided)
        return (union event_payload){.ProposalVoided = {{{7}}, end_ms, by}};
    return t0_change(world, 1, 2, end_ms);
}

/* Whoever judges it before it is ordered must agree with execution. */
static enum outcome send_as(struct world *world, struct key signer, enum event_type type,
                            const union event_payload *payload)
{
    static struct permit permit;
    const bool is_of_root = type == EVENT_RootActsApproved || type == EVENT_NamespaceRootReplaced;
    const char *space = type == EVENT_NamespaceCreated ? "new" : is_of_root ? "payments" : "kernel";

    if (event_changes_set(type))
        return change_in(world, space, type, payload);
    struct bundle_view *bundle = world_bundle_in(world, 200, space);
    bundle->body.actor = signer;
    bundle->body.nonce += 1000; /* test keys begin alike, and would share their nonces */
    world_event(world, type, payload);
    enum outcome judged = authority_admit(world->authority, bundle, world->height + 1).code;
    authority_permit(world->authority, bundle, world->time_ms, &permit);
    if (judged == OUTCOME_APPLIED && permit.verdict != PERMIT_ORDER)
        judged = (enum outcome)permit.codes[0];
    ck_assert_int_eq(world_apply(world)->codes.data[0], judged);
    return judged;
}

static enum outcome send(struct world *world, enum event_type type, uint64_t end_ms, struct span by)
{
    const union event_payload payload = proposal_of(world, type, end_ms, by);

    return send_as(world, actor_key(1), type, &payload);
}

/* Acts need a joint namespace. */
static struct world *world_for(enum event_type type)
{
    struct world *world = world_under(RULES_VOIDING);

    if (type == EVENT_RootActsApproved)
        ck_assert_int_eq(send(world, EVENT_NamespaceRootReplaced, START_MS + 1, approved_by_t0(2)),
                         OUTCOME_APPLIED);
    return world;
}

static struct hash id_of(const struct world *world, enum event_type type, uint64_t end_ms)
{
    const union event_payload payload = proposal_of(world, type, end_ms, span_of(nullptr, 0));

    return approval_content(&(struct hash){{0}}, type, &payload);
}

static enum outcome void_with(struct world *world, struct hash id, struct span approvals)
{
    const union event_payload payload = {.ProposalVoided = {id, world->time_ms + 1, approvals}};

    return send_as(world, actor_key(1), EVENT_ProposalVoided, &payload);
}

static enum outcome do_void(struct world *world, struct hash id)
{
    return void_with(world, id, approved_by_t0(2));
}

static struct hash numbered(uint32_t n)
{
    return (struct hash){{1, (uint8_t)n, (uint8_t)(n >> 8)}};
}

static uint32_t count_voids(const struct world *world)
{
    struct hash id;
    uint32_t n = 0;

    for (uint32_t cursor = 0; authority_next_void(world->authority, &cursor, &id); n++)
        ck_assert(authority_is_void(world->authority, &id));
    return n;
}

static void rewind_to(struct world *world, uint64_t time_ms)
{
    const union event_payload payload = {
        .ParameterChanged = {text(PARAMETER_REWIND),
                             authority_parameter_changes(world->authority) + 1, world->time_ms + 1,
                             approved_by_validators(3)}};

    ck_assert_int_eq(change(world, EVENT_ParameterChanged, &payload), OUTCOME_APPLIED);
    apply_at(world, time_ms);
}

static uint64_t bound_expiry(const struct world *world, uint64_t life_ms)
{
    const struct binding binding = {t0_digest(authority_t0(world->authority)), world->time_ms};

    return binding_expiry(&binding, world->time_ms + life_ms);
}

static void replace_t0(struct world *world, uint32_t first, uint32_t threshold)
{
    const union event_payload payload = t0_change(world, first, threshold, world->time_ms + 1);

    ck_assert_int_eq(change(world, EVENT_RootSetChanged, &payload), OUTCOME_APPLIED);
}

/* ---- voids ---- */

START_TEST(a_void_ends_one_proposal_of_any_kind_and_no_other)
{
    const enum event_type type = kinds[_i];
    const uint64_t end_ms = START_MS + DAY_MS;
    struct world *world = world_for(type);
    const uint64_t cards = authority_cards_version(world->authority);

    ck_assert_int_eq(do_void(world, numbered(1)), OUTCOME_APPLIED);
    ck_assert_int_eq(do_void(world, id_of(world, type, end_ms)), OUTCOME_APPLIED);
    ck_assert_int_eq(do_void(world, numbered(2)), OUTCOME_APPLIED);
    ck_assert_uint_eq(authority_cards_version(world->authority), cards);
    ck_assert_int_eq(send(world, type, end_ms, approved_by_t0(3)), OUTCOME_PROPOSAL_VOID);
    ck_assert_int_eq(send(world, type, end_ms, approved_by_validators(4)), OUTCOME_PROPOSAL_VOID);
    ck_assert_int_eq(send(world, type, end_ms + 1, approved_by_t0(2)), OUTCOME_APPLIED);
}
END_TEST

START_TEST(only_the_threshold_of_t0_voids_and_only_once)
{
    struct world *world = world_under(RULES_VOIDING);
    const struct hash id = numbered(1);

    ck_assert_int_eq(void_with(world, id, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(void_with(world, id, approved_by_validators(4)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(send(world, EVENT_ProposalVoided, START_MS, approved_by_t0(2)),
                     OUTCOME_APPROVAL_EXPIRED);
    ck_assert_int_eq(
        send(world, EVENT_ProposalVoided, START_MS + 30 * DAY_MS + 1, approved_by_t0(2)),
        OUTCOME_APPROVAL_TOO_LONG);
    ck_assert_uint_eq(count_voids(world), 0);
    ck_assert_int_eq(do_void(world, id), OUTCOME_APPLIED);
    ck_assert_int_eq(do_void(world, id), OUTCOME_VOID_REPEATED);
    ck_assert_int_eq(void_with(world, id, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    ck_assert_uint_eq(count_voids(world), 1);
}
END_TEST

START_TEST(a_validator_or_any_actor_submits_it)
{
    struct world *world = world_under(RULES_VOIDING);
    union event_payload payload = {
        .CapabilityGranted = {text("outsider"), .subject = actor_key(5)}};

    add_rights(&payload.CapabilityGranted.rights, "lease/issue");
    ck_assert_int_eq(world_do_in(world, "payments", 0, EVENT_CapabilityGranted, &payload),
                     OUTCOME_APPLIED);
    payload =
        (union event_payload){.ProposalVoided = {id_of(world, EVENT_ValidatorAdded, START_MS + 1),
                                                 START_MS + 1, approved_by_t0(2)}};
    ck_assert_int_eq(send_as(world, actor_key(6), EVENT_ProposalVoided, &payload),
                     OUTCOME_UNKNOWN_ACTOR);
    ck_assert_int_eq(send_as(world, validator_key(0, 0), EVENT_ProposalVoided, &payload),
                     OUTCOME_APPLIED);
    /* An actor that may not read kernel learns the true cause too. */
    ck_assert_int_eq(send_as(world, actor_key(5), EVENT_ProposalVoided, &payload),
                     OUTCOME_VOID_REPEATED);
    payload = proposal_of(world, EVENT_ValidatorAdded, START_MS + 1, approved_by_t0(2));
    ck_assert_int_eq(send_as(world, actor_key(5), EVENT_ValidatorAdded, &payload),
                     OUTCOME_PROPOSAL_VOID);
    const uint64_t end_ms = bound_expiry(world, DAY_MS);
    replace_t0(world, 0, 1);
    payload = proposal_of(world, EVENT_ValidatorAdded, end_ms, approved_by_t0(2));
    ck_assert_int_eq(send_as(world, actor_key(5), EVENT_ValidatorAdded, &payload),
                     OUTCOME_ROOT_SET_REPLACED);
}
END_TEST

START_TEST(a_void_outlasts_the_longest_proposal_and_is_then_forgotten)
{
    const uint64_t end_ms = START_MS + 30 * DAY_MS;
    struct world *world = world_under(RULES_VOIDING);
    const struct hash id = id_of(world, EVENT_ParameterChanged, end_ms), later = numbered(1);

    ck_assert_int_eq(do_void(world, id), OUTCOME_APPLIED);
    apply_at(world, end_ms - 1);
    ck_assert_int_eq(do_void(world, later), OUTCOME_APPLIED);
    ck_assert_uint_eq(count_voids(world), 2);
    ck_assert_int_eq(send(world, EVENT_ParameterChanged, end_ms, approved_by_t0(2)),
                     OUTCOME_PROPOSAL_VOID);
    apply_at(world, end_ms);
    ck_assert(!authority_is_void(world->authority, &id));
    ck_assert_uint_eq(count_voids(world), 1);
    ck_assert_int_eq(do_void(world, id), OUTCOME_APPLIED);
    ck_assert_uint_eq(world->authority->validators->voids.n, 2);
    ck_assert(authority_is_void(world->authority, &id));
    ck_assert(authority_is_void(world->authority, &later));
}
END_TEST

START_TEST(a_full_table_refuses_until_a_void_has_ended)
{
    struct world *world = world_under(RULES_VOIDING);

    ck_assert_int_eq(do_void(world, numbered(0)), OUTCOME_APPLIED);
    world->time_ms++;
    for (uint32_t i = 1; i < 1024; i++) {
        (void)world_bundle(world, 0);
        world_event(world, EVENT_ProposalVoided,
                    &(union event_payload){
                        .ProposalVoided = {numbered(i), START_MS + 2, approved_by_t0(2)}});
        if (i % 128 == 127)
            (void)world_apply(world);
    }
    ck_assert_uint_eq(count_voids(world), 1024);
    ck_assert_int_eq(do_void(world, numbered(1024)), OUTCOME_STATE_FULL);
    ck_assert_int_eq(do_void(world, numbered(1023)), OUTCOME_VOID_REPEATED);
    apply_at(world, START_MS + 30 * DAY_MS);
    ck_assert_int_eq(do_void(world, numbered(1024)), OUTCOME_APPLIED);
    ck_assert_int_eq(do_void(world, numbered(1025)), OUTCOME_STATE_FULL);
}
END_TEST

START_TEST(wrong_clocks_undo_no_void)
{
    const uint64_t ahead_ms = START_MS + 100 * DAY_MS;
    struct world *world = world_under(RULES_VOIDING);
    const struct hash early = numbered(1), late = numbered(2);

    ck_assert_int_eq(do_void(world, early), OUTCOME_APPLIED);
    apply_at(world, ahead_ms);
    rewind_to(world, START_MS + 1);
    ck_assert(authority_is_void(world->authority, &early));
    /* It may be about a proposal that was made while block time was ahead. */
    ck_assert_int_eq(do_void(world, late), OUTCOME_APPLIED);
    apply_at(world, ahead_ms + 30 * DAY_MS - 1);
    ck_assert(authority_is_void(world->authority, &late));
    apply_at(world, ahead_ms + 30 * DAY_MS);
    ck_assert(!authority_is_void(world->authority, &late));
}
END_TEST

/* The events have no other effect on the root than their nonces. */
START_TEST(a_void_its_time_and_its_end_stand_in_the_authority_root)
{
    struct world *pair[] = {world_under(RULES_VOIDING), world_under(RULES_VOIDING)};

    for (uint32_t i = 0; i < 2; i++) {
        pair[i]->time_ms += _i == 1 ? i : 0;
        ck_assert_int_eq(do_void(pair[i], numbered(_i == 0 ? i : 0)), OUTCOME_APPLIED);
        if (_i != 2)
            continue;
        if (i == 1) /* as if it had left the table, but not the root */
            pair[i]->authority->validators->voids.n = 0;
        pair[i]->time_ms += 30 * DAY_MS;
        ck_assert_int_eq(do_void(pair[i], numbered(1)), OUTCOME_APPLIED);
    }
    ck_assert(!hash_eq(&pair[0]->executed.authority_root, &pair[1]->executed.authority_root));
}
END_TEST

/* ---- bindings ---- */

START_TEST(a_lower_threshold_revives_only_an_unbound_proposal)
{
    const enum event_type type = kinds[_i];
    struct world *world = world_for(type);
    const uint64_t end_ms = bound_expiry(world, 7 * DAY_MS);

    ck_assert_int_eq(send(world, type, end_ms, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    replace_t0(world, 0, 1);
    ck_assert_int_eq(send(world, type, end_ms, approved_by_t0(1)), OUTCOME_ROOT_SET_REPLACED);
    ck_assert_int_eq(send(world, type, end_ms, approved_by_t0(3)), OUTCOME_ROOT_SET_REPLACED);
    ck_assert_int_eq(send(world, type, end_ms + 1, approved_by_t0(1)), OUTCOME_APPLIED);
}
END_TEST

START_TEST(no_later_set_revives_a_bound_proposal)
{
    static const uint64_t lives_ms[] = {10000, HOUR_MS / 2 - 1, HOUR_MS / 2, 30 * DAY_MS};
    struct world *world = world_under(RULES_VOIDING);
    const uint64_t first_ms = bound_expiry(world, lives_ms[_i]);

    replace_t0(world, 0, 3);
    const uint64_t second_ms = bound_expiry(world, lives_ms[_i]);
    ck_assert_int_eq(send(world, EVENT_ParameterChanged, first_ms, approved_by_t0(2)),
                     OUTCOME_ROOT_SET_REPLACED);
    ck_assert_int_eq(send(world, EVENT_ParameterChanged, second_ms, approved_by_t0(3)),
                     OUTCOME_APPLIED);
    replace_t0(world, 1, 2); /* the first keys and threshold again, in another order */
    ck_assert_int_eq(send(world, EVENT_ParameterChanged, first_ms, approved_by_t0(3)),
                     OUTCOME_ROOT_SET_REPLACED);
    ck_assert_int_eq(send(world, EVENT_ParameterChanged, second_ms, approved_by_t0(3)),
                     OUTCOME_ROOT_SET_REPLACED);
    ck_assert_int_eq(
        send(world, EVENT_ParameterChanged, bound_expiry(world, lives_ms[_i]), approved_by_t0(2)),
        OUTCOME_APPLIED);
}
END_TEST

START_TEST(the_validators_approvals_are_not_bound)
{
    struct world *world = world_under(RULES_VOIDING);
    const uint64_t end_ms = bound_expiry(world, DAY_MS);
    const union event_payload rules = {
        .ParameterChanged = {text("rules_version=6"), 1, end_ms, span_of(nullptr, 0)}};

    replace_t0(world, 0, 1);
    ck_assert_int_eq(change(world, EVENT_ParameterChanged, &rules), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(send(world, EVENT_ValidatorRemoved, end_ms, approved_by_validators(2)),
                     OUTCOME_ROOT_SET_REPLACED);
    ck_assert_int_eq(send(world, EVENT_ValidatorRemoved, end_ms, approved_by_validators(3)),
                     OUTCOME_APPLIED);
}
END_TEST

/* A validator chooses its instance, and could name the T0 set in force. */
START_TEST(a_former_card_is_no_former_t0_set)
{
    struct world *world = world_under(RULES_VOIDING);
    const struct binding card = {instance_of(1, 0), START_MS};

    ck_assert_int_eq(send(world, EVENT_ValidatorRemoved, START_MS + 1, approved_by_t0(2)),
                     OUTCOME_APPLIED);
    ck_assert(!authority_is_bound_to_former_t0(world->authority,
                                               binding_expiry(&card, START_MS + DAY_MS)));
    const uint64_t end_ms = bound_expiry(world, DAY_MS);
    replace_t0(world, 0, 1);
    ck_assert(authority_is_bound_to_former_t0(world->authority, end_ms));
}
END_TEST

START_TEST(former_sets_are_found_in_a_ring_that_has_wrapped)
{
    struct world *world = world_under(RULES_VOIDING);
    struct binding binding;
    uint32_t cursor = 0;

    world->authority->validators->n_former = 2 * FORMER_VALIDATORS_MAX - 1;
    world->time_ms += 30 * DAY_MS;
    replace_t0(world, 0, 1);
    replace_t0(world, 1, 1);
    ck_assert(authority_next_former_t0(world->authority, &cursor, &binding));
    ck_assert(authority_next_former_t0(world->authority, &cursor, &binding));
    ck_assert(!authority_next_former_t0(world->authority, &cursor, &binding));
    ck_assert_uint_eq(cursor, FORMER_VALIDATORS_MAX);
}
END_TEST

START_TEST(a_binding_holds_for_a_proposal_from_before_a_rewind)
{
    struct world *world = world_under(RULES_VOIDING);

    apply_at(world, START_MS + 100 * DAY_MS);
    const uint64_t end_ms = bound_expiry(world, 30 * DAY_MS);
    rewind_to(world, START_MS);
    replace_t0(world, 0, 1);
    apply_at(world, end_ms - 1);
    ck_assert_int_eq(send(world, EVENT_ParameterChanged, end_ms, approved_by_t0(1)),
                     OUTCOME_ROOT_SET_REPLACED);
}
END_TEST

START_TEST(older_rules_know_neither_voids_nor_bindings)
{
    struct world *world = world_under(RULES_VOIDING - 1);
    const uint64_t end_ms = bound_expiry(world, DAY_MS);
    const union event_payload payload = {
        .ProposalVoided = {numbered(1), end_ms, approved_by_t0(2)}};

    ck_assert_int_eq(send_as(world, actor_key(1), EVENT_ProposalVoided, &payload),
                     OUTCOME_UNKNOWN_TYPE);
    replace_t0(world, 0, 1);
    ck_assert_int_eq(send(world, EVENT_ParameterChanged, end_ms, approved_by_t0(1)),
                     OUTCOME_APPLIED);
}
END_TEST

UNIT_MAIN("voids", nullptr, worlds_end, {
    tcase_add_loop_test(tc, a_void_ends_one_proposal_of_any_kind_and_no_other, 0,
                        N_ELEMENTS(kinds));
    tcase_add_test(tc, only_the_threshold_of_t0_voids_and_only_once);
    tcase_add_test(tc, a_validator_or_any_actor_submits_it);
    tcase_add_test(tc, a_void_outlasts_the_longest_proposal_and_is_then_forgotten);
    tcase_add_test(tc, a_full_table_refuses_until_a_void_has_ended);
    tcase_add_test(tc, wrong_clocks_undo_no_void);
    tcase_add_loop_test(tc, a_void_its_time_and_its_end_stand_in_the_authority_root, 0, 3);
    /* The last kind, a change of T0, names the set that it replaces. */
    tcase_add_loop_test(tc, a_lower_threshold_revives_only_an_unbound_proposal, 0,
                        N_ELEMENTS(kinds) - 1);
    tcase_add_loop_test(tc, no_later_set_revives_a_bound_proposal, 0, 4);
    tcase_add_test(tc, the_validators_approvals_are_not_bound);
    tcase_add_test(tc, a_former_card_is_no_former_t0_set);
    tcase_add_test(tc, former_sets_are_found_in_a_ring_that_has_wrapped);
    tcase_add_test(tc, a_binding_holds_for_a_proposal_from_before_a_rewind);
    tcase_add_test(tc, older_rules_know_neither_voids_nor_bindings);
})
