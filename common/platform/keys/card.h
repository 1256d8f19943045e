/*
 * card - what others need to know of a node, signed by the node.
 *
 * Its permanent name, address and signing key; the key that signs its feeds' heads (certified
 * by this signature, so that only consensus needs the signer); one CURVE key and port for
 * each peer-facing service; and the instance id of its safety record.
 *
 * The file is RFC 8785 JSON; the signature covers the tag and that form without `signature`.
 * A struct card is plain data.
 */
#ifndef APM2_CARD_H
#define APM2_CARD_H

#include <jansson.h>

#include "common/platform/keys/keyfile.h"
#include "common/pure/base/limits.h"

/* X(NAME, text, default port) */
#define CARD_SERVICES(X)                                                                           \
    X(CONSENSUS, "consensus", 9090)                                                                \
    X(ANTI_ENTROPY, "anti-entropy", 9091)                                                          \
    X(SCHEMA_REGISTRY, "schema-registry", 9095)

#define CARD_CLIENT_PORT 9096u
/* The largest integer of canonical JSON, in which a card is signed. */
#define CARD_MOVED_MAX_MS ((UINT64_C(1) << 53) - 1)

#define CARD_SERVICE_ENUM(name, text, port) CARD_##name,
enum card_service { CARD_SERVICES(CARD_SERVICE_ENUM) CARD_SERVICES_N };
#undef CARD_SERVICE_ENUM

struct card {
    char id[ID_BYTES_MAX + 1];
    char address[CARD_ADDRESS_MAX + 1]; /* a bare host */
    struct key key;
    struct key feed;
    struct hash instance;
    struct card_endpoint {
        struct curve_key curve;
        uint16_t port;
    } services[CARD_SERVICES_N];
    uint16_t client_port; /* CURVE key: the consensus service's */
    /* When it was signed again for another address: the latest counts. 0: never. */
    uint64_t moved_ms;
    struct sig signature;
};

/* The ports of a card that peers and clients dial. */
struct card_ports {
    uint16_t consensus, anti_entropy, clients;
};

struct card_ports card_ports_default(void);
struct card_ports card_ports_of(const struct card *card);
/* A port that is 0 stays as it is on the card. */
void card_set_ports(struct card *card, struct card_ports ports);
bool card_ports_eq(struct card_ports a, struct card_ports b);
/* Whether one number is among both, so that the two cannot be at one address. */
bool card_ports_overlap(struct card_ports a, struct card_ports b);

/* "consensus": in file names and JSON. */
const char *card_service_name(enum card_service service);
uint16_t card_service_port(enum card_service service);

/* Letters, digits, '.', '_', '-'; starts with a letter or digit; ID_BYTES_MAX. */
bool card_id_is_valid(const char *id);
/* A host name, an IPv4 or an IPv6 address, without port or brackets. IPv4 has one spelling. */
bool card_address_is_valid(const char *address);
#define CARD_ADDRESS_HINT "give a host without a port; write an IPv4 address like 10.0.0.7"
/* The same address, however it is spelled. Names are not looked up: an alias is another one. */
bool card_address_eq(const char *a, const char *b);

/* Of two cards of one validator: was it signed for another address later than the other one? What
 * was signed in the future counts as never moved, or nobody could ever sign a later one. */
#define CARD_AHEAD_MAX_MS 600000u
bool card_is_later(const struct card *card, const struct card *other);
/* The same feed key and CURVE keys. */
bool card_has_keys_of(const struct card *card, const struct card *other);
/* Later, and with the same keys. A validator chooses its address alone, but not its keys: with
 * another one's CURVE key it would take that one's place. */
bool card_is_move_of(const struct card *card, const struct card *other);
/* Whether others reach both at the same place. */
bool card_is_at(const struct card *card, const struct card *other);

/* Sets the signature. MUST: the card's key is the pair's. */
void card_sign(struct card *card, const struct sign_pair *pair);
bool card_verify(const struct card *card);

/* A new reference. */
json_t *card_to_json(const struct card *card);
/* Checks form, not signature. BAD_INPUT with the field's name. */
[[nodiscard]] enum apm_err card_from_json(const json_t *value, struct card *ret_card,
                                          struct error_detail *ret_detail);

/* The card as events hold it: a `card` record. Returns its size. */
size_t card_to_record(const struct card *card, uint8_t out[CARD_BYTES_MAX]);
/* Checks form, not signature. */
bool card_from_record(struct span bytes, struct card *ret_card);

[[nodiscard]] enum apm_err card_write(const char *path, const struct card *card,
                                      struct error_detail *ret_detail);
/* Form and signature. */
[[nodiscard]] enum apm_err card_read(const char *path, struct card *ret_card,
                                     struct error_detail *ret_detail);

#endif
