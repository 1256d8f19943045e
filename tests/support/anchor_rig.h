/*
 * anchor_rig - the view of one of four validators, for tests of the agreement on anchors.
 *
 * This node is n0. It has just adopted anchor 3, so it is the first to propose anchor 4.
 */
#ifndef APM2_TESTS_ANCHOR_RIG_H
#define APM2_TESTS_ANCHOR_RIG_H

#include "services/anti-entropy/agreement/view.h"
#include "tests/support/unit.h"

#define NOW_MS UINT64_C(1000000)
#define WALL_MS UINT64_C(1700000000000)
#define HOUR_MS UINT64_C(3600000)
#define INTERVAL_MS 600000u
#define RIG_FEEDS 600u

static const char *const names[] = {"n0", "n1", "n2", "n3"};
static uint8_t marks[4 * sizeof(uint64_t)], secrets[4][64], heads[RIG_FEEDS][FEED_HEAD_BYTES_MAX];
static struct key keys[4];
static struct feed_keys feed_keys;
static struct wire_feed_manifest base;
static struct feed_view feeds[RIG_FEEDS];
static struct anchor_view view;

static inline struct span text(const char *string)
{
    return span_of(string, strlen(string));
}

static inline uint64_t mark(uint32_t validator)
{
    return hash64_of(text(names[validator]));
}

static inline void rig_reset(void)
{
    feed_keys.n = 0;
    for (uint8_t i = 0; i < 4; i++) {
        (void)crypto_sign_seed_keypair(keys[i].b, secrets[i], (uint8_t[32]){i});
        u64_list_set(marks, i, mark(i));
        feed_keys_add(&feed_keys, names[i], &keys[i]);
    }
    memset(feeds, 0, sizeof(feeds));
    base = (struct wire_feed_manifest){
        .number = 3, .began_ms = WALL_MS - 3 * HOUR_MS, .horizon_ms = WALL_MS - 2 * HOUR_MS};
    view = (struct anchor_view){
        .now_ms = NOW_MS,
        .wall_ms = WALL_MS,
        .n = 4,
        .validators = span_of(marks, sizeof(marks)),
        .signers = keys,
        .feed_keys = &feed_keys,
        .cut_bytes_max = MIB,
        .interval_ms = INTERVAL_MS,
        .horizon_delay_ms = HOUR_MS,
        .history_bytes_max = MIB,
        .ledger_number = 3,
        .ledger_manifest = {{3}},
        .base = &base,
        .base_id = {{3}},
        .is_current = true,
        .adopted_ms = NOW_MS,
        .expiry_ms = UINT64_MAX,
        .feeds = feeds,
    };
}

static inline struct span signed_head(const struct feed_name *name, uint64_t size, uint32_t signer,
                                      uint8_t out[FEED_HEAD_BYTES_MAX])
{
    const struct wire_feed_head head = {.space = name->space,
                                        .author = name->author,
                                        .incarnation = name->incarnation,
                                        .size = size};
    const struct span bytes = span_of(out, feed_head_encode(&head, out));
    uint8_t statement[FEED_STATEMENT_BYTES];
    struct sig sig;

    (void)crypto_sign_detached(sig.b, nullptr, statement,
                               feed_head_statement(&view.chain, bytes, statement), secrets[signer]);
    feed_head_seal(out, bytes.size, &sig);
    return bytes;
}

/* Adds a telemetry feed of the namespace "acme", whose incarnation is its index. */
static inline struct feed_view *add_feed(uint32_t author, uint64_t anchored_size, uint64_t size)
{
    const uint32_t i = view.n_feeds++;
    const struct feed_name name = {text("acme"), text(names[author]), i};

    feeds[i] = (struct feed_view){
        .id = feed_id(&name),
        .author = mark(author),
        .space = hash64_of(name.space),
        .incarnation = i,
        .head = signed_head(&name, size, author, heads[i]),
        .size = size,
        .anchored_size = anchored_size,
        .is_telemetry = true,
        .is_matched = true,
        .has_new_records = size > anchored_size,
    };
    return &feeds[i];
}

#endif
