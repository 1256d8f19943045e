/*
 * withhold - a validator that offers a bundle to one node, again and again, and sends it only to
 * the others.
 *
 *   withhold GENESIS KEY.pem ACTOR.pem VICTIM <BUNDLE
 *
 * The bundle is signed anew by ACTOR, with another nonce. VICTIM is a validator's index. The node
 * whose keys it has must be down.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/pure/event/bundle.h"
#include "tests/e2e/hostile_links.h"

#define BYTES_MAX (64u * KIB)
constexpr unsigned PAUSE_US = 1000;
constexpr unsigned OFFERS_BEFORE = 1000; /* the victim's pauses have grown long by then */
constexpr unsigned OFFERS = 5000;        /* for longer than the stall timeout */

static struct span encode(enum wire_id id, const void *message)
{
    static uint8_t frame[BYTES_MAX];

    return span_of(frame, wire_encode(id, message, frame, sizeof(frame)));
}

static struct span sign_anew(const struct hash *chain, const char *key_file, struct hash *ret_id)
{
    static uint8_t in[BYTES_MAX], out[BYTES_MAX];
    struct error_detail detail = {""};
    struct bundle_view old;
    struct sign_pair actor;
    struct span event;
    size_t cursor = 0;

    if (bundle_parse(span_of(in, fread(in, 1, sizeof(in), stdin)), chain, &old) != BUNDLE_OK ||
        !blobs_next(&old.events, &cursor, &event) ||
        keyfile_read_sign(key_file, &actor, &detail) != APM_OK)
        die("cannot read the bundle or its key");
    const struct bundle_draft draft = {
        .chain = *chain,
        .space = old.body.space,
        .actor = actor.public_key,
        .nonce = randombytes_random(),
        .expiry_height = old.body.expiry_height,
        .events = &event,
        .n_events = 1,
    };
    return span_of(out, bundle_sign(&draft, actor.secret, out, sizeof(out), ret_id));
}

static void withhold(struct hostile *hostile, uint32_t victim, const char *key_file)
{
    struct hash id;
    const struct span bundle = sign_anew(&hostile->genesis->chain, key_file, &id);
    const struct wire_bundles body = {.bundles = {.n = 1, .items = &bundle}};
    const struct wire_bundle_offer offer = {hash_span(&id)};

    for (uint32_t i = 0; i < OFFERS; i++) {
        send_to(hostile, victim, encode(WIRE_bundle_offer, &offer));
        for (uint32_t to = 0; i == OFFERS_BEFORE && to < hostile->members->n; to++)
            if (to != victim && to != hostile->self)
                send_to(hostile, to, encode(WIRE_bundles, &body));
        (void)usleep(PAUSE_US);
    }
}

int main(int argc, char **argv)
{
    struct hostile hostile = {.seq = 0};

    if (argc != 5 || sodium_init() < 0)
        die("usage: withhold GENESIS KEY.pem ACTOR.pem VICTIM <BUNDLE");
    take_keys(&hostile, argv[1], argv[2]);
    connect_all(&hostile, argv[2]);
    withhold(&hostile, (uint32_t)strtoul(argv[4], nullptr, 10), argv[3]);
    disconnect(&hostile);
    genesis_destroy(&hostile.genesis);
    return 0;
}
