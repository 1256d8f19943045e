#include "common/pure/event/rotation.h"

#include <sodium.h>

#include "common/pure/event/bundle.h"
#include "common/pure/event/event.h"
#include "tests/support/unit.h"

static const struct hash chain = {{0xc4}};
static struct key actor;
static uint8_t secret[64];

static void make_actor(void)
{
    static const uint8_t seed[32] = {1};

    ck_assert_int_eq(crypto_sign_seed_keypair(actor.b, secret, seed), 0);
}

/* A rotation of `old` to a new key, which signed for the one of `signed_for`. */
static struct span rotation_event(const struct key *old, const struct key *signed_for)
{
    static const uint8_t seed[32] = {2};
    static uint8_t bytes[1024];
    uint8_t new_secret[64], statement[ROTATION_BYTES];
    union event_payload payload = {.KeyRotated.old_key = *old};
    struct event_head head = {.type = EVENT_KeyRotated};

    ck_assert_int_eq(crypto_sign_seed_keypair(payload.KeyRotated.new_key.b, new_secret, seed), 0);
    struct rotation rotation = {chain, *signed_for, payload.KeyRotated.new_key};
    rotation_statement(&rotation, statement);
    (void)crypto_sign_detached(payload.KeyRotated.possession.b, nullptr, statement,
                               sizeof(statement), new_secret);
    size_t size = event_encode(&head, &payload, bytes, sizeof(bytes));
    ck_assert_uint_gt(size, 0);
    return span_of(bytes, size);
}

/* `actor` signs the events. */
static struct bundle_view sign(const struct span *events, uint32_t n)
{
    static uint8_t bytes[16384];
    struct bundle_draft draft = {
        .chain = chain,
        .actor = actor,
        .space = span_of("kernel", 6),
        .expiry_height = 100,
        .events = events,
        .n_events = n,
    };
    struct bundle_view bundle;

    size_t size = bundle_sign(&draft, secret, bytes, sizeof(bytes), nullptr);
    ck_assert_int_eq(bundle_parse(span_of(bytes, size), &chain, &bundle), BUNDLE_OK);
    return bundle;
}

/* The verdict on a bundle that holds such a rotation. */
static enum bundle_verdict check_rotation(const struct key *old, const struct key *signed_for)
{
    struct span event = rotation_event(old, signed_for);
    struct bundle_view bundle = sign(&event, 1);

    return bundle_check_proofs(&bundle, &chain);
}

START_TEST(a_new_key_must_sign_for_its_rotation)
{
    const struct key own = {{0}}, other = {{5}};

    ck_assert_int_eq(check_rotation(&own, &actor), BUNDLE_OK);
    ck_assert_int_eq(check_rotation(&own, &other), BUNDLE_BAD_PROOF);
    ck_assert_int_eq(check_rotation(&other, &other), BUNDLE_OK);
    ck_assert_int_eq(check_rotation(&other, &actor), BUNDLE_BAD_PROOF);
}
END_TEST

/* The last proof is wrong: it is found within the limit, and beyond it none is looked at. */
START_TEST(a_bundle_holds_few_rotations)
{
    const struct key own = {{0}}, other = {{5}};
    static uint8_t good[1024];
    struct span event = rotation_event(&own, &actor);
    memcpy(good, event.data, event.size);
    struct span events[BUNDLE_ROTATIONS_MAX + 1];

    for (uint32_t i = 0; i < BUNDLE_ROTATIONS_MAX; i++)
        events[i] = span_of(good, event.size);
    events[BUNDLE_ROTATIONS_MAX] = rotation_event(&own, &other);
    struct bundle_view bundle = sign(events, BUNDLE_ROTATIONS_MAX);
    ck_assert_int_eq(bundle_check_proofs(&bundle, &chain), BUNDLE_OK);
    bundle = sign(events + 1, BUNDLE_ROTATIONS_MAX);
    ck_assert_int_eq(bundle_check_proofs(&bundle, &chain), BUNDLE_BAD_PROOF);
    bundle = sign(events, BUNDLE_ROTATIONS_MAX + 1);
    ck_assert_int_eq(bundle_check_proofs(&bundle, &chain), BUNDLE_TOO_MANY_ROTATIONS);
}
END_TEST

UNIT_MAIN("rotation", make_actor, nullptr, {
    tcase_add_test(tc, a_new_key_must_sign_for_its_rotation);
    tcase_add_test(tc, a_bundle_holds_few_rotations);
})
