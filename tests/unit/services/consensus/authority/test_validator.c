/* validator: which set a change makes, and who may make it. */
#include "services/consensus/authority/governance/validator.h"

#include "tests/support/validators_world.h"

START_TEST(t0_or_a_quorum_of_validators_removes_one)
{
    struct world *world = world_of_validators(5);
    ck_assert_int_eq(remove_validator(world, 1, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(remove_validator(world, 1, approved_by_validators(3)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(remove_validator(world, 1, approved_by_validators(4)), OUTCOME_APPLIED);
    ck_assert_uint_eq(place_of(world, 1, 0), VALIDATORS_MAX);
    ck_assert_uint_eq(place_of(world, 2, 0), 1);
    ck_assert_int_eq(remove_validator(world, 1, approved_by_t0(2)), OUTCOME_VALIDATOR_NOT_FOUND);
    ck_assert_int_eq(remove_validator(world, 2, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_int_eq(remove_validator(world, 3, approved_by_t0(3)), OUTCOME_VALIDATORS_TOO_FEW);
}
END_TEST

START_TEST(an_approval_is_good_for_one_card_and_some_time)
{
    struct world *world = world_of_validators(4);
    union event_payload payload = removal_of("v1", instance_of(1, 7), approved_by_t0(2));
    ck_assert_int_eq(change(world, EVENT_ValidatorRemoved, &payload), OUTCOME_VALIDATOR_NOT_FOUND);
    world->time_ms = 1000000 + SOON_MS;
    ck_assert_int_eq(remove_validator(world, 1, approved_by_t0(2)), OUTCOME_APPROVAL_EXPIRED);
    world->time_ms--;
    ck_assert_int_eq(remove_validator(world, 1, approved_by_t0(2)), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_change_stands_alone_in_its_block)
{
    struct world *world = world_of_validators(4);
    union event_payload payload = removal_of("v1", instance_of(1, 0), approved_by_t0(2));
    ck_assert_int_eq(world_do(world, 0, EVENT_ValidatorRemoved, &payload), OUTCOME_NOT_ALONE);
    ck_assert_uint_eq(place_of(world, 1, 0), 1);
}
END_TEST

/* MODEL 3. Its place + 1; 0: nobody is. */
static uint32_t newcomer(const struct world *world)
{
    struct members members;

    authority_members(world->authority, &members);
    return members.newcomer;
}

START_TEST(a_key_is_replaced_and_never_comes_back)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    const enum event_type rotated = EVENT_ValidatorKeyRotated;

    ck_assert_int_eq(replace(world, rotated, card_bytes(2, 1, bytes), instance_of(2, 0)),
                     OUTCOME_APPLIED);
    ck_assert_uint_eq(place_of(world, 2, 1), 2);
    ck_assert_uint_eq(newcomer(world), 3);
    ck_assert_int_eq(replace(world, rotated, card_bytes(2, 0, bytes), instance_of(2, 1)),
                     OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(replace(world, rotated, card_bytes(2, 1, bytes), instance_of(2, 1)),
                     OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(replace(world, rotated, card_bytes(9, 1, bytes), instance_of(2, 1)),
                     OUTCOME_VALIDATOR_NOT_FOUND);
    ck_assert_int_eq(replace(world, rotated, text("no card"), instance_of(2, 1)),
                     OUTCOME_BAD_PAYLOAD);
}
END_TEST

/* The same key, and a new record of what it signs from now on. */
START_TEST(an_observer_returns_with_a_new_record)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    struct wire_card card;
    struct span same = card_bytes(3, 0, bytes);

    ck_assert_int_eq(replace(world, EVENT_ValidatorReinstated, same, instance_of(3, 0)),
                     OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(wire_decode_as(WIRE_card, same, &card), WIRE_OK);
    card.instance = (struct hash){{42}};
    uint8_t other[CARD_BYTES_MAX];
    struct span renewed = span_of(other, wire_encode(WIRE_card, &card, other, sizeof(other)));
    ck_assert_int_eq(replace(world, EVENT_ValidatorKeyRotated, renewed, instance_of(3, 0)),
                     OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(replace(world, EVENT_ValidatorReinstated, renewed, instance_of(3, 0)),
                     OUTCOME_APPLIED);
    ck_assert_uint_eq(place_of(world, 3, 0), VALIDATORS_MAX); /* its old record is out */
}
END_TEST

START_TEST(a_candidate_takes_its_place_once_it_has_caught_up)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);

    (void)world_apply(world);
    ck_assert_int_eq(enter(world, 9, 0), OUTCOME_CANDIDATE_NOT_FOUND);
    ck_assert_int_eq(add(world, card_bytes(9, 0, bytes), 1), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(add(world, card_bytes(1, 5, bytes), 2), OUTCOME_VALIDATOR_EXISTS);
    ck_assert_int_eq(add(world, card_bytes(9, 0, bytes), 2), OUTCOME_APPLIED);
    ck_assert_uint_eq(place_of(world, 9, 0), VALIDATORS_MAX);
    ck_assert_int_eq(enter(world, 9, 1), OUTCOME_CANDIDATE_NOT_FOUND); /* another key */
    struct hash newest = world->last_block;
    world->last_block = (struct hash){{1}}; /* whoever is behind does not know it */
    ck_assert_int_eq(enter(world, 9, 0), OUTCOME_NOT_CAUGHT_UP);
    ck_assert(!hash_eq(&newest, &world->last_block));
    ck_assert_int_eq(enter(world, 9, 0), OUTCOME_APPLIED);
    ck_assert_uint_eq(place_of(world, 9, 0), 4);
    ck_assert_uint_eq(newcomer(world), 5);
    ck_assert_int_eq(enter(world, 9, 0), OUTCOME_CANDIDATE_NOT_FOUND);

    ck_assert_int_eq(remove_validator(world, 9, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_uint_eq(newcomer(world), 0);
    ck_assert_int_eq(add(world, card_bytes(9, 0, bytes), 2), OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(add(world, card_bytes(9, 1, bytes), 2), OUTCOME_APPLIED);
}
END_TEST

START_TEST(candidates_are_few_and_wait_some_time)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);

    for (unsigned int i = 0; i < CANDIDATES_MAX; i++)
        ck_assert_int_eq(add(world, card_bytes(10 + i, 0, bytes), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(add(world, card_bytes(50, 0, bytes), 2), OUTCOME_CANDIDATES_FULL);
    /* A newer approval of an id takes the place of the older one. */
    ck_assert_int_eq(add(world, card_bytes(10, 1, bytes), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(add(world, card_bytes(10, 0, bytes), 2), OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(add(world, card_bytes(10, 1, bytes), 2), OUTCOME_APPLIED);
    world->time_ms += SOON_MS;
    ck_assert_int_eq(enter(world, 11, 0), OUTCOME_CANDIDATE_NOT_FOUND);
}
END_TEST

/* Its place is free again, and who has its key cannot use it. */
START_TEST(a_candidate_that_never_came_is_taken_back)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    struct members before, after;

    for (unsigned int i = 0; i < CANDIDATES_MAX; i++)
        ck_assert_int_eq(add(world, card_bytes(10 + i, 0, bytes), 2), OUTCOME_APPLIED);
    authority_members(world->authority, &before);
    union event_payload other = removal_of("v12", instance_of(12, 1), approved_by_t0(2));
    ck_assert_int_eq(change(world, EVENT_ValidatorRemoved, &other), OUTCOME_VALIDATOR_NOT_FOUND);
    ck_assert_int_eq(remove_validator(world, 12, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(remove_validator(world, 12, approved_by_validators(3)), OUTCOME_APPLIED);
    authority_members(world->authority, &after);
    ck_assert_uint_eq(after.n, before.n);

    ck_assert_int_eq(enter(world, 12, 0), OUTCOME_CANDIDATE_NOT_FOUND);
    ck_assert_int_eq(remove_validator(world, 12, approved_by_t0(2)), OUTCOME_VALIDATOR_NOT_FOUND);
    ck_assert_int_eq(add(world, card_bytes(12, 0, bytes), 2), OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(add(world, card_bytes(50, 0, bytes), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(enter(world, 11, 0), OUTCOME_APPLIED);
}
END_TEST

/* An approval that could still name a key keeps it from being forgotten. */
START_TEST(former_keys_are_forgotten_when_no_approval_can_name_them)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    const enum event_type rotated = EVENT_ValidatorKeyRotated;
    unsigned int generation = 0;

    for (; generation < FORMER_VALIDATORS_MAX; generation++)
        ck_assert_int_eq(replace(world, rotated, card_bytes(3, generation + 1, bytes),
                                 instance_of(3, generation)),
                         OUTCOME_APPLIED);
    struct span next = card_bytes(3, generation + 1, bytes);
    struct hash now = instance_of(3, generation);
    ck_assert_int_eq(replace(world, rotated, next, now), OUTCOME_STATE_FULL);
    for (unsigned int i = 0; i < 3; i++) /* only a candidate's second key retires one */
        ck_assert_int_eq(add(world, card_bytes(5, i / 2, (uint8_t[CARD_BYTES_MAX]){0}), 2),
                         i < 2 ? OUTCOME_APPLIED : OUTCOME_STATE_FULL);
    world->time_ms += APPROVAL_LIFE_MAX_MS;
    ck_assert_int_eq(replace(world, rotated, next, now), OUTCOME_APPLIED);
}
END_TEST

START_TEST(an_approval_does_not_live_for_ever)
{
    struct world *world = world_of_validators(4);
    union event_payload payload = removal_of("v1", instance_of(1, 0), approved_by_t0(2));

    payload.ValidatorRemoved.expires_at_ms = world->time_ms + APPROVAL_LIFE_MAX_MS + 1;
    ck_assert_int_eq(change(world, EVENT_ValidatorRemoved, &payload), OUTCOME_APPROVAL_TOO_LONG);
}
END_TEST

START_TEST(a_set_leaves_places_for_guests)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(9); /* ids of one digit are in order */

    for (unsigned int n = 9; n < MEMBERS_MAX; n++) {
        ck_assert_int_eq(add(world, card_bytes(n, 0, bytes), 2), OUTCOME_APPLIED);
        ck_assert_int_eq(enter(world, n, 0), OUTCOME_APPLIED);
    }
    ck_assert_int_eq(add(world, card_bytes(MEMBERS_MAX, 0, bytes), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(enter(world, MEMBERS_MAX, 0), OUTCOME_STATE_FULL);
}
END_TEST

START_TEST(every_change_shows_in_the_root)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    struct hash roots[5];

    (void)world_apply(world);
    roots[0] = world->executed.authority_root;
    ck_assert_int_eq(add(world, card_bytes(9, 0, bytes), 2), OUTCOME_APPLIED);
    roots[1] = world->executed.authority_root;
    ck_assert_int_eq(enter(world, 9, 0), OUTCOME_APPLIED);
    roots[2] = world->executed.authority_root;
    ck_assert_int_eq(
        replace(world, EVENT_ValidatorKeyRotated, card_bytes(3, 1, bytes), instance_of(3, 0)),
        OUTCOME_NOT_APPROVED); /* three of five */
    roots[3] = world->executed.authority_root;
    ck_assert_int_eq(remove_validator(world, 3, approved_by_t0(2)), OUTCOME_APPLIED);
    roots[4] = world->executed.authority_root;
    for (size_t i = 0; i < N_ELEMENTS(roots); i++)
        for (size_t j = 0; j < i; j++)
            ck_assert(!hash_eq(&roots[i], &roots[j]));
}
END_TEST

static enum outcome replace_t0(struct world *world, unsigned int first_new, const struct key *by,
                               uint32_t n_by)
{
    const struct key keys[] = {t0_key(first_new), t0_key(first_new + 1), t0_key(first_new + 2)};
    const struct t0_set in_force = {3, 2, {t0_key(0), t0_key(1), t0_key(2)}};
    union event_payload payload = {.RootSetChanged = {.keys = span_of(keys, sizeof(keys)),
                                                      .threshold = 2,
                                                      .replaces = t0_digest(&in_force),
                                                      .expires_at_ms = world->time_ms + SOON_MS,
                                                      .approvals = approved_by(by, n_by)}};
    return change(world, EVENT_RootSetChanged, &payload);
}

START_TEST(t0_and_the_new_keys_replace_t0)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    const struct key both[] = {t0_key(0), t0_key(1), t0_key(7), t0_key(8)};
    struct members members;
    (void)world_apply(world);
    struct hash root = world->executed.authority_root;

    ck_assert_int_eq(replace_t0(world, 7, both, 2), OUTCOME_NOT_APPROVED); /* nobody has them */
    ck_assert_int_eq(replace_t0(world, 7, both + 1, 3), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(replace_t0(world, 7, both, 4), OUTCOME_APPLIED);
    ck_assert(!hash_eq(&root, &world->executed.authority_root));
    authority_members(world->authority, &members);
    ck_assert_uint_eq(members.t0.n, 3);
    ck_assert_uint_eq(members.n, 4);
    ck_assert_int_eq(replace_t0(world, 7, both, 4), OUTCOME_ROOT_SET_REPLACED);

    ck_assert_int_eq(add(world, card_bytes(9, 0, bytes), 3), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(remove_validator(world, 1, approved_by(both + 2, 2)), OUTCOME_APPLIED);
    authority_members(world->authority, &members);
    ck_assert_uint_eq(members.t0.n, 0); /* this change was about others */
}
END_TEST

static enum outcome replace_t0_by(struct world *world, const struct key keys[3])
{
    const struct key all[] = {t0_key(0), t0_key(1), t0_key(7), t0_key(8)};
    const struct hash in_force = t0_digest(authority_t0(world->authority));
    union event_payload payload = {.RootSetChanged = {.keys = span_of(keys, 3 * sizeof(keys[0])),
                                                      .threshold = 2,
                                                      .replaces = in_force,
                                                      .expires_at_ms = world->time_ms + SOON_MS,
                                                      .approvals = approved_by(all, 4)}};
    return change(world, EVENT_RootSetChanged, &payload);
}

/* The approvals that replaced it would be good again. */
START_TEST(a_t0_set_never_comes_back)
{
    struct world *world = world_of_validators(4);
    const struct key both[] = {t0_key(0), t0_key(1), t0_key(7), t0_key(8)};
    const struct key first[] = {t0_key(0), t0_key(1), t0_key(2)};
    const struct key reordered[] = {t0_key(1), t0_key(0), t0_key(2)};

    ck_assert_int_eq(replace_t0_by(world, first), OUTCOME_ROOT_SET_USED);
    ck_assert_int_eq(replace_t0(world, 7, both, 4), OUTCOME_APPLIED);
    ck_assert_int_eq(replace_t0_by(world, first), OUTCOME_ROOT_SET_USED);
    ck_assert_int_eq(replace_t0_by(world, reordered), OUTCOME_APPLIED);
    ck_assert_int_eq(replace_t0(world, 7, both, 4), OUTCOME_ROOT_SET_REPLACED);
}
END_TEST

static struct span with_record(struct span bytes, struct hash instance, uint8_t out[CARD_BYTES_MAX])
{
    struct wire_card card;

    ck_assert_int_eq(wire_decode_as(WIRE_card, bytes, &card), WIRE_OK);
    card.instance = instance;
    return span_of(out, wire_encode(WIRE_card, &card, out, CARD_BYTES_MAX));
}

/* Likewise those that reinstated its validator, or removed it. */
START_TEST(a_safety_record_never_comes_back)
{
    uint8_t bytes[CARD_BYTES_MAX], other[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    const enum event_type reinstated = EVENT_ValidatorReinstated;
    const struct hash renewed = {{42}};
    struct span card = card_bytes(3, 0, bytes);

    ck_assert_int_eq(
        replace(world, reinstated, with_record(card, renewed, other), instance_of(3, 0)),
        OUTCOME_APPLIED);
    ck_assert_int_eq(replace(world, reinstated, card, renewed), OUTCOME_VALIDATOR_KEY_USED);

    ck_assert_int_eq(remove_validator(world, 1, approved_by_t0(2)), OUTCOME_APPLIED);
    card = with_record(card_bytes(1, 1, bytes), instance_of(1, 0), other);
    ck_assert_int_eq(add(world, card, 2), OUTCOME_VALIDATOR_KEY_USED);

    ck_assert_int_eq(add(world, card_bytes(9, 0, bytes), 2), OUTCOME_APPLIED);
    card = with_record(card_bytes(9, 1, bytes), instance_of(9, 0), other);
    ck_assert_int_eq(add(world, card, 2), OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(remove_validator(world, 9, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_int_eq(add(world, card, 2), OUTCOME_VALIDATOR_KEY_USED);
}
END_TEST

/* EPOCH 7: T0 names those who go on. Others join them in the ordinary way. */
START_TEST(after_a_recovery_only_those_named_are_validators)
{
    uint8_t bytes[CARD_BYTES_MAX];
    struct world *world = world_of_validators(4);
    struct members all, next = {.n = 1};
    (void)world_apply(world);
    struct hash root = world->executed.authority_root;

    authority_members(world->authority, &all);
    next.list[0] = all.list[2];
    next.list[0].instance.b[0] ^= 1; /* somebody who lost his record */
    execution_recover(world->execution, &next);
    ck_assert_uint_eq(place_of(world, 0, 0), 0); /* nobody would be left */

    next.list[0] = all.list[2];
    execution_recover(world->execution, &next);
    ck_assert_uint_eq(place_of(world, 2, 0), 0);
    ck_assert_uint_eq(place_of(world, 0, 0), VALIDATORS_MAX);
    (void)world_apply(world);
    ck_assert(!hash_eq(&root, &world->executed.authority_root));
    ck_assert_int_eq(add(world, card_bytes(0, 0, bytes), 2), OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(add(world, card_bytes(0, 1, bytes), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(enter(world, 0, 1), OUTCOME_APPLIED);
    ck_assert_uint_eq(place_of(world, 2, 0), 1);
}
END_TEST

START_TEST(an_anchor_needs_a_quorum_and_has_one_successor)
{
    struct world *world = world_of_validators(4);
    union event_payload payload = {
        .ObservationsAnchored = {.number = 1,
                                 .time_ms = 1,
                                 .state = {{1}},
                                 .manifest = {{2}},
                                 .cut = text("cut"),
                                 .signatures = approved_by_validators(2)}};
    struct payload_ObservationsAnchored *anchor = &payload.ObservationsAnchored;
    const enum event_type type = EVENT_ObservationsAnchored;

    world->rules = RULES_REPORTS;
    ck_assert_int_eq(world_do(world, 1, type, &payload), OUTCOME_NOT_APPROVED);
    anchor->signatures = approved_by_validators(3);
    ck_assert_int_eq(world_do(world, 1, type, &payload), OUTCOME_APPLIED);
    anchor->number = 2;
    ck_assert_int_eq(world_do(world, 1, type, &payload), OUTCOME_ANCHOR_OUTDATED);
    anchor->follows = anchor->manifest;
    anchor->unanimous = 1;
    ck_assert_int_eq(world_do(world, 1, type, &payload), OUTCOME_NOT_APPROVED);
    anchor->signatures = approved_by_validators(5);
    ck_assert_int_eq(world_do(world, 1, type, &payload), OUTCOME_NOT_APPROVED);
    anchor->signatures = approved_by_validators(4);
    ck_assert_int_eq(world_do_in(world, "payments", 0, type, &payload), OUTCOME_BAD_PAYLOAD);
    ck_assert_int_eq(world_do(world, 1, type, &payload), OUTCOME_APPLIED);
    ck_assert_int_eq(world_do(world, 1, type, &payload), OUTCOME_ANCHOR_OUTDATED);
}
END_TEST

UNIT_MAIN("validator", nullptr, worlds_end, {
    tcase_add_test(tc, an_anchor_needs_a_quorum_and_has_one_successor);
    tcase_add_test(tc, t0_or_a_quorum_of_validators_removes_one);
    tcase_add_test(tc, an_approval_is_good_for_one_card_and_some_time);
    tcase_add_test(tc, a_change_stands_alone_in_its_block);
    tcase_add_test(tc, a_key_is_replaced_and_never_comes_back);
    tcase_add_test(tc, an_observer_returns_with_a_new_record);
    tcase_add_test(tc, a_candidate_takes_its_place_once_it_has_caught_up);
    tcase_add_test(tc, candidates_are_few_and_wait_some_time);
    tcase_add_test(tc, a_candidate_that_never_came_is_taken_back);
    tcase_add_test(tc, former_keys_are_forgotten_when_no_approval_can_name_them);
    tcase_add_test(tc, an_approval_does_not_live_for_ever);
    tcase_add_test(tc, a_set_leaves_places_for_guests);
    tcase_add_test(tc, every_change_shows_in_the_root);
    tcase_add_test(tc, t0_and_the_new_keys_replace_t0);
    tcase_add_test(tc, a_t0_set_never_comes_back);
    tcase_add_test(tc, a_safety_record_never_comes_back);
    tcase_add_test(tc, after_a_recovery_only_those_named_are_validators);
})
