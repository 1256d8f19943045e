/* Cards as events hold them: in a form that pure code reads. */
#include "common/platform/keys/card.h"
#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

static struct key key_of(const struct curve_key *curve)
{
    struct key key;

    memcpy(key.b, curve->b, sizeof(key.b));
    return key;
}

size_t card_to_record(const struct card *card, uint8_t out[CARD_BYTES_MAX])
{
    const struct card_endpoint *services = card->services;
    const struct wire_card record = {
        .id = span_of(card->id, strlen(card->id)),
        .address = span_of(card->address, strlen(card->address)),
        .key = card->key,
        .feed = card->feed,
        .instance = card->instance,
        .consensus_curve = key_of(&services[CARD_CONSENSUS].curve),
        .consensus_port = services[CARD_CONSENSUS].port,
        .anti_entropy_curve = key_of(&services[CARD_ANTI_ENTROPY].curve),
        .anti_entropy_port = services[CARD_ANTI_ENTROPY].port,
        .schema_registry_curve = key_of(&services[CARD_SCHEMA_REGISTRY].curve),
        .schema_registry_port = services[CARD_SCHEMA_REGISTRY].port,
        .client_port = card->client_port,
        .moved_ms = card->moved_ms,
        .signature = card->signature,
    };
    size_t size = wire_encode(WIRE_card, &record, out, CARD_BYTES_MAX);

    MUST(size > 0);
    return size;
}

static bool is_port(uint64_t port)
{
    return port > 0 && port <= UINT16_MAX;
}

static bool take_endpoint(const struct key *curve, uint64_t port, struct card_endpoint *ret_end)
{
    memcpy(ret_end->curve.b, curve->b, sizeof(curve->b));
    ret_end->port = (uint16_t)port;
    return is_port(port);
}

bool card_from_record(struct span bytes, struct card *ret_card)
{
    struct wire_card record;
    struct card card = {.client_port = 0};
    struct card_endpoint *services = card.services;

    if (wire_decode_as(WIRE_card, bytes, &record) != WIRE_OK ||
        !span_to_text(record.id, card.id, sizeof(card.id)) || !card_id_is_valid(card.id) ||
        !span_to_text(record.address, card.address, sizeof(card.address)) ||
        !card_address_is_valid(card.address) || !is_port(record.client_port) ||
        record.moved_ms > CARD_MOVED_MAX_MS ||
        !take_endpoint(&record.consensus_curve, record.consensus_port, &services[CARD_CONSENSUS]) ||
        !take_endpoint(&record.anti_entropy_curve, record.anti_entropy_port,
                       &services[CARD_ANTI_ENTROPY]) ||
        !take_endpoint(&record.schema_registry_curve, record.schema_registry_port,
                       &services[CARD_SCHEMA_REGISTRY]))
        return false;
    card.key = record.key;
    card.feed = record.feed;
    card.instance = record.instance;
    card.client_port = (uint16_t)record.client_port;
    card.moved_ms = record.moved_ms;
    card.signature = record.signature;
    *ret_card = card;
    return true;
}
