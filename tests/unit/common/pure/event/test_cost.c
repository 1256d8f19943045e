#include "common/pure/event/cost.h"

#include <sodium.h>

#include "common/pure/event/bundle.h"
#include "tests/support/unit.h"

static const struct hash chain = {{0xc4}};

/* A signed bundle of one event. */
static struct bundle_view bundle_with(enum event_type type, const union event_payload *payload)
{
    static uint8_t out[2 * EVENT_ENCODED_MAX];
    static const uint8_t seed[32] = {1};
    uint8_t secret[64], bytes[EVENT_ENCODED_MAX];
    const struct event_head head = {.type = type};
    struct span event = span_of(bytes, event_encode(&head, payload, bytes, sizeof(bytes)));
    struct bundle_draft draft = {.chain = chain,
                                 .space = span_of("kernel", 6),
                                 .expiry_height = 9,
                                 .events = &event,
                                 .n_events = 1};
    struct bundle_view bundle;

    ck_assert_int_eq(crypto_sign_seed_keypair(draft.actor.b, secret, seed), 0);
    size_t size = bundle_sign(&draft, secret, out, sizeof(out), nullptr);
    ck_assert_int_eq(bundle_parse(span_of(out, size), &chain, &bundle), BUNDLE_OK);
    ck_assert_uint_eq(bundle.cost, cost_of_event(type, event.size));
    return bundle;
}

static const union event_payload release = {
    .LeaseReleased = {.resource = {(const uint8_t *)"r", 1}}};

START_TEST(what_it_costs_follows_from_its_bytes)
{
    const union event_payload rotation = {
        .KeyRotated = {.new_key = {{1}}, .possession = {{1}}, .old_key = {{2}}}};

    uint32_t least = bundle_with(EVENT_LeaseReleased, &release).cost;
    ck_assert_uint_gt(least, 0);
    ck_assert_uint_gt(bundle_with(EVENT_KeyRotated, &rotation).cost, 2 * least);
    ck_assert_uint_gt(cost_of_event(EVENT_NONE, EVENT_BYTES_MAX), cost_of_event(EVENT_NONE, 100));
}
END_TEST

START_TEST(a_bundle_that_fits_no_block_is_refused)
{
    struct bundle_view bundle = bundle_with(EVENT_LeaseReleased, &release);
    struct bundle_limits limits = {BUNDLE_BYTES_MAX, BUNDLE_EVENTS_MAX, EVENT_BYTES_MAX,
                                   bundle.cost, false};

    ck_assert_int_eq(bundle_check_limits(&bundle, &limits), BUNDLE_OK);
    limits.block_cost_max--;
    ck_assert_int_eq(bundle_check_limits(&bundle, &limits), BUNDLE_TOO_COSTLY);
}
END_TEST

UNIT_MAIN("cost", nullptr, nullptr, {
    tcase_add_test(tc, what_it_costs_follows_from_its_bytes);
    tcase_add_test(tc, a_bundle_that_fits_no_block_is_refused);
})
