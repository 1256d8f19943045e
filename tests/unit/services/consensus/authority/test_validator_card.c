/* Which cards may become candidates and validators. */
#include "services/consensus/authority/submission/permit.h"
#include "tests/support/validators_world.h"

/* Valid for the next three calls. */
static struct wire_card card_of(unsigned int n, unsigned int generation)
{
    static uint8_t bytes[4][CARD_BYTES_MAX];
    static unsigned int n_calls;
    struct wire_card card;

    ck_assert_int_eq(
        wire_decode_as(WIRE_card, card_bytes(n, generation, bytes[n_calls++ % 4]), &card), WIRE_OK);
    return card;
}

static struct span bytes_of(struct wire_card card)
{
    static uint8_t bytes[CARD_BYTES_MAX];

    return span_of(bytes, wire_encode(WIRE_card, &card, bytes, sizeof(bytes)));
}

START_TEST(two_validators_share_no_key_record_or_port)
{
    struct world *world = world_of_validators(4);
    const struct wire_card taken = card_of(2, 0), own = card_of(5, 0);
    struct wire_card cards[] = {own, own, own, own, own, own, own};

    cards[0].address = taken.address;
    cards[1].key = taken.key;
    cards[2].feed = taken.feed;
    cards[3].instance = taken.instance;
    cards[4].consensus_curve = taken.consensus_curve;
    cards[5].anti_entropy_curve = taken.anti_entropy_curve;
    cards[6].schema_registry_curve = taken.schema_registry_curve;
    for (size_t i = 0; i < N_ELEMENTS(cards); i++)
        ck_assert_int_eq(add(world, bytes_of(cards[i]), 2), OUTCOME_VALIDATOR_EXISTS);
    cards[0].consensus_port++;
    ck_assert_int_eq(add(world, bytes_of(cards[0]), 2), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_card_has_an_id_of_1_to_64_bytes)
{
    struct world *world = world_of_validators(4);
    struct wire_card card = card_of(5, 0);
    char id[64];

    memset(id, 'v', sizeof(id));
    ck_assert_int_eq(add(world, text("no card"), 2), OUTCOME_BAD_PAYLOAD);
    card.id = span_of(id, 0);
    ck_assert_int_eq(add(world, bytes_of(card), 2), OUTCOME_BAD_PAYLOAD);
    card.id = span_of(id, sizeof(id));
    ck_assert_int_eq(add(world, bytes_of(card), 2), OUTCOME_APPLIED);
}
END_TEST

START_TEST(an_entry_names_the_approved_card_and_a_recent_block)
{
    struct world *world = world_of_validators(4);

    ck_assert_int_eq(add(world, bytes_of(card_of(5, 0)), 2), OUTCOME_APPLIED);
    const union event_payload right = {.EpochChanged = {.id = text("v5"),
                                                        .key = validator_key(5, 0),
                                                        .instance = instance_of(5, 0),
                                                        .height = world->height,
                                                        .block = world->last_block,
                                                        .signature = {{1}}}};
    union event_payload wrong[] = {right, right, right};
    wrong[0].EpochChanged.key = validator_key(5, 1);
    wrong[1].EpochChanged.instance = instance_of(5, 1);
    wrong[2].EpochChanged.height += RECENT_BLOCKS;
    for (size_t i = 0; i < N_ELEMENTS(wrong); i++)
        ck_assert_int_eq(change(world, EVENT_EpochChanged, &wrong[i]),
                         i < 2 ? OUTCOME_CANDIDATE_NOT_FOUND : OUTCOME_NOT_CAUGHT_UP);

    /* The newest block has taken the named one's place among the recent ones. */
    while (world->height < right.EpochChanged.height + RECENT_BLOCKS)
        (void)world_apply(world);
    wrong[0] = right;
    wrong[0].EpochChanged.block = world->last_block;
    ck_assert_int_eq(change(world, EVENT_EpochChanged, &wrong[0]), OUTCOME_NOT_CAUGHT_UP);
    ck_assert_int_eq(enter(world, 5, 0), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_candidate_may_sign_bundles)
{
    struct world *world = world_of_validators(4);
    const union event_payload payload = issue_of("a", "h", 1000);

    ck_assert_int_eq(add(world, bytes_of(card_of(5, 0)), 2), OUTCOME_APPLIED);
    for (unsigned int n = 5; n <= 6; n++) {
        world_bundle(world, n)->body.actor = validator_key(n, 0);
        world_event(world, EVENT_LeaseIssued, &payload);
        ck_assert_int_eq(world_apply(world)->codes.data[0],
                         n == 5 ? OUTCOME_NO_RIGHT : OUTCOME_UNKNOWN_ACTOR);
    }
}
END_TEST

START_TEST(the_longer_approval_of_a_card_counts)
{
    static const struct {
        unsigned int generation;
        uint64_t second_ms;
        enum outcome entry;
    } rows[] = {{0, 1, OUTCOME_APPLIED},
                {0, SOON_MS + 1, OUTCOME_APPLIED},
                {1, 1, OUTCOME_CANDIDATE_NOT_FOUND}};
    struct world *world = world_of_validators(4);

    ck_assert_int_eq(add(world, bytes_of(card_of(5, 0)), 2), OUTCOME_APPLIED);
    const union event_payload again = {
        .ValidatorAdded = {.card = bytes_of(card_of(5, rows[_i].generation)),
                           .expires_at_ms = world->time_ms + rows[_i].second_ms,
                           .approvals = approved_by_t0(2)}};
    ck_assert_int_eq(world_do(world, 1, EVENT_ValidatorAdded, &again), OUTCOME_APPLIED);
    world->time_ms += rows[_i].second_ms > SOON_MS ? SOON_MS : SOON_MS - 1;
    ck_assert_int_eq(enter(world, 5, rows[_i].generation), rows[_i].entry);
}
END_TEST

START_TEST(a_client_gets_no_anchor_and_no_unapproved_card_ordered)
{
    struct world *world = world_of_validators(4);
    union event_payload payload = {.ValidatorAdded = {.card = bytes_of(card_of(5, 0)),
                                                      .expires_at_ms = world->time_ms + SOON_MS}};
    struct permit permit;

    (void)world_apply(world);
    const struct bundle_view *bundle = world_bundle(world, 0);
    for (uint32_t n = 1; n <= 2; n++) {
        payload.ValidatorAdded.approvals = approved_by_t0(n);
        world_event(world, EVENT_ValidatorAdded, &payload);
    }
    payload.ObservationsAnchored =
        (struct payload_ObservationsAnchored){.number = 1,
                                              .time_ms = 1,
                                              .state = {{1}},
                                              .manifest = {{2}},
                                              .cut = text("cut"),
                                              .signatures = approved_by_validators(4)};
    world_event(world, EVENT_ObservationsAnchored, &payload);
    authority_permit(world->authority, bundle, world->time_ms, &permit);
    ck_assert_mem_eq(permit.codes,
                     ((uint8_t[]){OUTCOME_NOT_APPROVED, OUTCOME_APPLIED, OUTCOME_NO_RIGHT}), 3);
}
END_TEST

START_TEST(genesis_has_valid_and_distinct_cards_in_order)
{
    const struct world *world = world_new();
    uint8_t bytes[2][CARD_BYTES_MAX];
    struct wire_card twin = card_of(2, 0);

    twin.key = validator_key(1, 0);
    const struct span seconds[] = {text("no card"), card_bytes(0, 0, bytes[0]), bytes_of(twin)};
    const struct span cards[] = {card_bytes(1, 0, bytes[1]), seconds[_i]};
    const struct authority_genesis genesis = {.cards = cards, .n_cards = 2};
    struct execution *execution;
    ck_assert_int_eq(madvise(world->arena, world->arena_size, MADV_DONTNEED), 0);
    ck_assert_int_eq(execution_init(world->arena, world->arena_size, &genesis,
                                    &(struct slot_seed){{1}}, &execution),
                     APM_ERR_GENESIS);
}
END_TEST

START_TEST(a_recovered_validator_keeps_its_key_and_record_to_itself)
{
    struct world *world = world_of_validators(4);
    struct wire_card cards[] = {card_of(5, 0), card_of(5, 0)};
    struct members next;

    (void)world_apply(world);
    authority_members(world->authority, &next);
    next.rules = RULES_RECOVERY;
    next.list[1].instance = instance_of(1, 1);
    next.t0 = (struct t0_set){1, 1, {t0_key(0)}};
    execution_recover(world->execution, &next);
    cards[0].key = next.list[1].key;
    cards[1].instance = next.list[1].instance;
    ck_assert_int_eq(add(world, bytes_of(cards[0]), 1), OUTCOME_VALIDATOR_EXISTS);
    ck_assert_int_eq(add(world, bytes_of(cards[1]), 1), OUTCOME_VALIDATOR_EXISTS);
    cards[1].instance = instance_of(1, 0);
    ck_assert_int_eq(add(world, bytes_of(cards[1]), 1), OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(add(world, bytes_of(card_of(5, 0)), 1), OUTCOME_APPLIED);
}
END_TEST

START_TEST(the_cards_are_listed_by_id_and_then_the_candidates)
{
    static const unsigned int listed[] = {0, 1, 10, 2, 3, 6, 5};
    struct world *world = world_of_validators(4);
    struct card_view view;
    uint32_t cursor = 0;

    ck_assert_int_eq(add(world, bytes_of(card_of(10, 0)), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(enter(world, 10, 0), OUTCOME_APPLIED);
    for (size_t i = 5; i < N_ELEMENTS(listed); i++)
        ck_assert_int_eq(add(world, bytes_of(card_of(listed[i], 0)), 2), OUTCOME_APPLIED);
    for (size_t i = 0; i < N_ELEMENTS(listed); i++) {
        ck_assert(authority_next_card(world->authority, &cursor, &view));
        ck_assert(span_eq(view.card, bytes_of(card_of(listed[i], 0))));
        ck_assert_int_eq(view.is_candidate, i >= 5);
    }
    ck_assert(!authority_next_card(world->authority, &cursor, &view));
}
END_TEST

/* The last validator's bytes stay behind the end of the list. */
START_TEST(a_removed_validator_or_candidate_counts_for_nothing)
{
    struct world *world = world_of_validators(5);
    const struct key approvers[] = {validator_key(0, 0), validator_key(1, 0), validator_key(4, 0)};
    union event_payload payload = {
        .ObservationsAnchored = {
            .number = 1, .time_ms = 1, .state = {{1}}, .manifest = {{2}}, .cut = text("cut")}};

    ck_assert_int_eq(add(world, bytes_of(card_of(5, 0)), 2), OUTCOME_APPLIED);
    for (unsigned int n = 4; n <= 5; n++) {
        struct wire_card card = card_of(6, 0);
        const struct wire_bundle_body body = {.actor = validator_key(n, 0), .expiry_height = 99};

        ck_assert_int_eq(remove_validator(world, n, approved_by_t0(2)), OUTCOME_APPLIED);
        ck_assert_int_eq(remove_validator(world, n, approved_by_t0(2)),
                         OUTCOME_VALIDATOR_NOT_FOUND);
        ck_assert_int_eq(authority_judge(world->authority, &body, 99), OUTCOME_UNKNOWN_ACTOR);
        card.key = body.actor;
        ck_assert_int_eq(authority_judge_card(world->authority, bytes_of(card)),
                         OUTCOME_VALIDATOR_KEY_USED);
    }
    ck_assert_int_eq(
        replace(world, EVENT_ValidatorKeyRotated, bytes_of(card_of(4, 1)), instance_of(4, 0)),
        OUTCOME_VALIDATOR_NOT_FOUND);
    payload.ObservationsAnchored.signatures = approved_by(approvers, 3);
    ck_assert_int_eq(world_do(world, 1, EVENT_ObservationsAnchored, &payload),
                     OUTCOME_NOT_APPROVED);
}
END_TEST

START_TEST(a_reinstated_validator_keeps_its_key_and_its_place)
{
    struct world *world = world_of_validators(4);
    struct wire_card card = card_of(1, 0);

    for (unsigned int i = 0; i < 2; i++) {
        card.instance = instance_of(1, i + 1);
        ck_assert_int_eq(
            replace(world, EVENT_ValidatorReinstated, bytes_of(card), instance_of(1, i)),
            OUTCOME_APPLIED);
    }
    const struct span whole = bytes_of(card_of(5, 0));
    ck_assert_int_eq(add(world, span_of(whole.data, whole.size - 1), 2), OUTCOME_BAD_PAYLOAD);
}
END_TEST

/* The new keys of T0 are no strangers once a known key has approved them. */
START_TEST(at_most_five_approvals_are_by_strangers)
{
    static const struct {
        uint32_t n_validators, n_new, n_strangers;
        bool is_admitted;
    } rows[] = {{4, 0, 5, true},  {4, 0, 6, false}, {1, 3, 5, true},
                {1, 3, 6, false}, {0, 3, 2, true},  {0, 3, 3, false}};
    const struct key next[] = {t0_key(7), t0_key(8), t0_key(9)};
    struct world *world = world_of_validators(5);
    struct key keys[16];
    uint32_t n = 0;

    ck_assert_int_eq(remove_validator(world, 4, approved_by_t0(2)), OUTCOME_APPLIED);
    for (uint32_t i = 0; i < rows[_i].n_validators; i++)
        keys[n++] = validator_key(i, 0);
    for (uint32_t i = 0; i < rows[_i].n_new; i++)
        keys[n++] = t0_key(7 + i);
    for (uint32_t i = 0; i < rows[_i].n_strangers; i++)
        keys[n++] = validator_key(4 + i, 0);
    const struct bundle_view *bundle = world_bundle(world, 0);
    union event_payload payload = {.RootSetChanged = {.keys = span_of(next, sizeof(next)),
                                                      .threshold = 2,
                                                      .replaces = {{1}},
                                                      .expires_at_ms = world->time_ms + SOON_MS,
                                                      .approvals = approved_by(keys, n)}};
    world_event(world, EVENT_RootSetChanged, &payload);
    ck_assert_int_eq(authority_admit(world->authority, bundle, world->height + 1).code,
                     rows[_i].is_admitted ? OUTCOME_APPLIED : OUTCOME_NOT_APPROVED);
    (void)world_apply(world);
    payload.RootSetChanged.threshold = 4;
    ck_assert_int_eq(change(world, EVENT_RootSetChanged, &payload),
                     rows[_i].n_new + rows[_i].n_strangers > 5 ? OUTCOME_NOT_APPROVED
                                                               : OUTCOME_BAD_PAYLOAD);
}
END_TEST

/* The name has the place in the payload that a parameter's assignment has. */
START_TEST(a_name_that_reads_like_a_parameter_changes_no_rules)
{
    struct world *world = world_of_validators(4);
    struct wire_card card = card_of(5, 0);
    struct members next = {.n = 0};

    card.id = text("rules_version=9");
    ck_assert_int_eq(add(world, bytes_of(card), 2), OUTCOME_APPLIED);
    for (uint32_t n_t0 = 1; n_t0 <= 2; n_t0++) {
        const struct bundle_view *bundle = world_bundle(world, 0);
        const union event_payload removal =
            removal_of("rules_version=9", card.instance, approved_by_t0(n_t0));

        next.rules = 77;
        world_event(world, EVENT_ValidatorRemoved, &removal);
        ck_assert_int_eq(authority_judge_change(world->authority, bundle, 2, world->time_ms, &next),
                         n_t0 == 2 ? OUTCOME_APPLIED : OUTCOME_NOT_APPROVED);
        ck_assert_uint_eq(next.rules, n_t0 == 2 ? world->genesis.parameters.rules_version : 77);
    }
}
END_TEST

UNIT_MAIN("validator_card", nullptr, worlds_end, {
    tcase_add_test(tc, two_validators_share_no_key_record_or_port);
    tcase_add_test(tc, a_card_has_an_id_of_1_to_64_bytes);
    tcase_add_test(tc, an_entry_names_the_approved_card_and_a_recent_block);
    tcase_add_test(tc, a_candidate_may_sign_bundles);
    tcase_add_loop_test(tc, the_longer_approval_of_a_card_counts, 0, 3);
    tcase_add_test(tc, a_client_gets_no_anchor_and_no_unapproved_card_ordered);
    tcase_add_loop_test(tc, genesis_has_valid_and_distinct_cards_in_order, 0, 3);
    tcase_add_test(tc, a_recovered_validator_keeps_its_key_and_record_to_itself);
    tcase_add_test(tc, the_cards_are_listed_by_id_and_then_the_candidates);
    tcase_add_test(tc, a_removed_validator_or_candidate_counts_for_nothing);
    tcase_add_test(tc, a_reinstated_validator_keeps_its_key_and_its_place);
    tcase_add_loop_test(tc, at_most_five_approvals_are_by_strangers, 0, 6);
    tcase_add_test(tc, a_name_that_reads_like_a_parameter_changes_no_rules);
})
