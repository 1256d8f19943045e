/* Stands around two functions of apm2-consensus, in a program that test_waste.sh runs beside the
 * real one: as the leader it adds a large bundle of a key without rights to every block. */
#include <sodium.h>

#include "common/platform/os/clock.h"
#include "services/consensus/payload/payload.h"

constexpr unsigned JUNK_EVENTS = 15;
constexpr unsigned EXPIRY_HEIGHTS = 100;

void real_build(struct payloads *payloads,
                const struct action *action) __asm__("__real_payload_build");
void false_build(struct payloads *payloads,
                 const struct action *action) __asm__("__wrap_payload_build");
bool false_drop(struct clients *clients,
                const struct hash *id) __asm__("__wrap_clients_drop_if_useless");

static struct span junk_event(void)
{
    /* A msgpack map: "x" has 0xf000 bytes of zero. */
    static const uint8_t payload[6 + 0xf000] = {0x81, 0xa1, 'x', 0xc5, 0xf0, 0x00};
    static uint8_t bytes[EVENT_BYTES_MAX];
    const struct wire_event event = {
        .type = span_of("Junk", 4),
        .canonicalizer = span_of("junk", 4),
        .payload = span_of(payload, sizeof(payload)),
    };

    return span_of(bytes, wire_encode(WIRE_event, &event, bytes, sizeof(bytes)));
}

static void add_junk(struct payloads *payloads, uint64_t height)
{
    static uint8_t bytes[BUNDLE_BYTES_MAX];
    uint8_t secret[crypto_sign_SECRETKEYBYTES];
    struct span events[JUNK_EVENTS];
    struct bundle_draft draft = {.chain = payloads->roster->genesis->chain,
                                 .space = span_of("kernel", 6),
                                 .nonce = height / 2, /* a new one and a used one in turn */
                                 .expiry_height = height + EXPIRY_HEIGHTS,
                                 .events = events,
                                 .n_events = JUNK_EVENTS};
    struct mempool_item item = {.origin =
                                    payloads->roster->members->cards[payloads->roster->self].key,
                                .expiry_height = draft.expiry_height,
                                .received_ms = clock_mono_ms()};

    for (uint32_t i = 0; i < JUNK_EVENTS; i++)
        events[i] = junk_event();
    (void)crypto_sign_seed_keypair(draft.actor.b, secret, payloads->roster->genesis->chain.b);
    item.actor = draft.actor;
    item.body =
        body_new(span_of(bytes, bundle_sign(&draft, secret, bytes, sizeof(bytes), &item.id)));
    if (mempool_add(payloads->mempool, &item) == MEMPOOL_ADDED)
        outbox_put(payloads->clients->outbox, &item.id);
    body_unref(&item.body);
}

void false_build(struct payloads *payloads, const struct action *action)
{
    add_junk(payloads, action->build.height);
    real_build(payloads, action);
}

bool false_drop(struct clients *, const struct hash *)
{
    return false;
}
