#include "common/platform/keys/card.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <sodium.h>
#include <strings.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_input.h"
#include "common/platform/json/json_field.h"
#include "common/platform/keys/card_statement.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"

#define CARD_TAG "apm2/card/1"
#define CARD_FILE_BYTES_MAX (16u * KIB)
constexpr unsigned CARD_FIELDS = 9;
constexpr int CARD_VERSION = 1;

#define SERVICE_ROW(name, text, port) {text, port},
static const struct {
    const char *name;
    uint16_t port;
} services[] = {CARD_SERVICES(SERVICE_ROW)};
#undef SERVICE_ROW

const char *card_service_name(enum card_service service)
{
    return services[service].name;
}

uint16_t card_service_port(enum card_service service)
{
    return services[service].port;
}

static bool is_made_of(const char *text, const char *others)
{
    if (!isalnum((unsigned char)text[0]))
        return false;
    for (; *text != '\0'; text++) {
        if (!isalnum((unsigned char)*text) && strchr(others, *text) == nullptr)
            return false;
    }
    return true;
}

bool card_id_is_valid(const char *id)
{
    return strlen(id) <= ID_BYTES_MAX && is_made_of(id, "._-");
}

/* The resolver takes 10.0.0.010 for 10.0.0.8, and 10.7 for 10.0.0.7: whoever approves such a card
 * does not see where it leads, nor that another validator is there. */
static bool is_disguised_ipv4(const char *address)
{
    struct in_addr number;
    return inet_aton(address, &number) != 0 && inet_pton(AF_INET, address, &number) != 1;
}

bool card_address_is_valid(const char *address)
{
    struct in6_addr number;

    if (inet_pton(AF_INET6, address, &number) == 1)
        return !IN6_IS_ADDR_V4MAPPED(&number);
    return strlen(address) <= CARD_ADDRESS_MAX && is_made_of(address, ".-") &&
           !is_disguised_ipv4(address);
}

static size_t size_without_last_dot(const char *name)
{
    size_t size = strlen(name);
    return size > 0 && name[size - 1] == '.' ? size - 1 : size;
}

bool card_address_eq(const char *a, const char *b)
{
    struct in6_addr number_a, number_b;
    size_t size = size_without_last_dot(a);

    if (inet_pton(AF_INET6, a, &number_a) == 1 && inet_pton(AF_INET6, b, &number_b) == 1)
        return IN6_ARE_ADDR_EQUAL(&number_a, &number_b);
    return size == size_without_last_dot(b) && strncasecmp(a, b, size) == 0;
}

static json_t *services_to_json(const struct card *card)
{
    json_t *all = json_object();
    for (unsigned i = 0; i < CARD_SERVICES_N; i++) {
        json_t *one = json_object();
        json_set(one, "curve", json_of_hex(card->services[i].curve.b, 32));
        json_set(one, "port", json_integer(card->services[i].port));
        json_set(all, services[i].name, one);
    }
    return all;
}

json_t *card_to_json(const struct card *card)
{
    json_t *json = json_object();
    json_set(json, "version", json_integer(CARD_VERSION));
    json_set(json, "id", json_string(card->id));
    json_set(json, "address", json_string(card->address));
    json_set(json, "client_port", json_integer(card->client_port));
    json_set(json, "key", json_of_hex(card->key.b, sizeof(card->key.b)));
    json_set(json, "feed", json_of_hex(card->feed.b, sizeof(card->feed.b)));
    json_set(json, "instance", json_of_hex(card->instance.b, sizeof(card->instance.b)));
    json_set(json, "services", services_to_json(card));
    if (card->moved_ms > 0)
        json_set(json, "moved_ms", json_integer((json_int_t)card->moved_ms));
    json_set(json, "signature", json_of_hex(card->signature.b, sizeof(card->signature.b)));
    return json;
}

uint8_t *card_statement(const struct card *card, size_t *ret_size)
{
    char *text = nullptr;
    size_t size = 0;
    json_t *json = card_to_json(card);
    MUST(canonical_json_without(json, "signature", &text, &size) == APM_OK);
    json_decref(json);
    uint8_t *statement = malloc(sizeof(CARD_TAG) + size);
    MUST(statement != nullptr);
    memcpy(statement, CARD_TAG, sizeof(CARD_TAG));
    memcpy(statement + sizeof(CARD_TAG), text, size);
    free(text);
    *ret_size = sizeof(CARD_TAG) + size;
    return statement;
}

static uint64_t moved_ms(const struct card *card)
{
    return card->moved_ms <= clock_wall_ms() + CARD_AHEAD_MAX_MS ? card->moved_ms : 0;
}

bool card_is_later(const struct card *card, const struct card *other)
{
    return moved_ms(card) > moved_ms(other);
}

bool card_has_keys_of(const struct card *card, const struct card *other)
{
    for (unsigned i = 0; i < CARD_SERVICES_N; i++)
        if (!curve_key_eq(&card->services[i].curve, &other->services[i].curve))
            return false;
    return key_eq(&card->feed, &other->feed);
}

bool card_is_move_of(const struct card *card, const struct card *other)
{
    return card_is_later(card, other) && card_has_keys_of(card, other);
}

struct card_ports card_ports_default(void)
{
    return (struct card_ports){.consensus = card_service_port(CARD_CONSENSUS),
                               .anti_entropy = card_service_port(CARD_ANTI_ENTROPY),
                               .clients = CARD_CLIENT_PORT};
}

struct card_ports card_ports_of(const struct card *card)
{
    return (struct card_ports){.consensus = card->services[CARD_CONSENSUS].port,
                               .anti_entropy = card->services[CARD_ANTI_ENTROPY].port,
                               .clients = card->client_port};
}

void card_set_ports(struct card *card, struct card_ports ports)
{
    if (ports.consensus != 0)
        card->services[CARD_CONSENSUS].port = ports.consensus;
    if (ports.anti_entropy != 0)
        card->services[CARD_ANTI_ENTROPY].port = ports.anti_entropy;
    if (ports.clients != 0)
        card->client_port = ports.clients;
}

bool card_ports_eq(struct card_ports a, struct card_ports b)
{
    return a.consensus == b.consensus && a.anti_entropy == b.anti_entropy && a.clients == b.clients;
}

static bool is_among(uint16_t port, struct card_ports ports)
{
    return port == ports.consensus || port == ports.anti_entropy || port == ports.clients;
}

bool card_ports_overlap(struct card_ports a, struct card_ports b)
{
    return is_among(a.consensus, b) || is_among(a.anti_entropy, b) || is_among(a.clients, b);
}

bool card_is_at(const struct card *card, const struct card *other)
{
    return card_address_eq(card->address, other->address) &&
           card->services[CARD_CONSENSUS].port == other->services[CARD_CONSENSUS].port;
}

void card_sign(struct card *card, const struct sign_pair *pair)
{
    MUST(key_eq(&card->key, &pair->public_key));
    size_t size;
    uint8_t *statement = card_statement(card, &size);
    MUST(crypto_sign_detached(card->signature.b, nullptr, statement, size, pair->secret) == 0);
    free(statement);
}

bool card_verify(const struct card *card)
{
    size_t size;
    uint8_t *statement = card_statement(card, &size);
    bool good = sig_check_ed25519(&card->key, span_of(statement, size), &card->signature);
    free(statement);
    return good;
}

/* The name of the service whose entry is wrong; nullptr if all are right. */
static const char *services_from_json(const json_t *all, struct card *ret_card)
{
    for (unsigned i = 0; i < CARD_SERVICES_N; i++) {
        const json_t *one = json_object_get(all, services[i].name);
        if (json_object_size(one) != 2 ||
            !json_field_hex(one, "curve", 32, ret_card->services[i].curve.b) ||
            !json_field_port(one, "port", &ret_card->services[i].port))
            return services[i].name;
    }
    return json_object_size(all) == CARD_SERVICES_N ? nullptr : "an unknown service";
}

/* The name of the first field that is wrong; nullptr if all are right. */
static const char *fields_from_json(const json_t *json, struct card *ret_card)
{
    uint64_t version;
    if (!json_field_u64(json, "version", CARD_VERSION, &version) || version != CARD_VERSION)
        return "version";
    if (!json_field_text(json, "id", ret_card->id, sizeof(ret_card->id)) ||
        !card_id_is_valid(ret_card->id))
        return "id";
    if (!json_field_text(json, "address", ret_card->address, sizeof(ret_card->address)) ||
        !card_address_is_valid(ret_card->address))
        return "address";
    if (!json_field_port(json, "client_port", &ret_card->client_port))
        return "client_port";
    if (json_object_get(json, "moved_ms") != nullptr &&
        (!json_field_u64(json, "moved_ms", CARD_MOVED_MAX_MS, &ret_card->moved_ms) ||
         ret_card->moved_ms == 0))
        return "moved_ms";
    if (!json_field_hex(json, "key", 32, ret_card->key.b))
        return "key";
    if (!json_field_hex(json, "feed", 32, ret_card->feed.b))
        return "feed";
    if (!json_field_hex(json, "instance", 32, ret_card->instance.b))
        return "instance";
    if (!json_field_hex(json, "signature", 64, ret_card->signature.b))
        return "signature";
    return services_from_json(json_object_get(json, "services"), ret_card);
}

enum apm_err card_from_json(const json_t *value, struct card *ret_card,
                            struct error_detail *ret_detail)
{
    struct card card = {0};
    const char *wrong = fields_from_json(value, &card);
    if (wrong != nullptr)
        return explain(ret_detail, APM_ERR_BAD_INPUT, "card %s: %s is missing or malformed",
                       card.id, wrong);
    /* The signature would not cover fields that the struct does not hold. */
    if (json_object_size(value) != CARD_FIELDS + (card.moved_ms > 0))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "card %s: holds an unknown field", card.id);
    *ret_card = card;
    return APM_OK;
}

enum apm_err card_write(const char *path, const struct card *card, struct error_detail *ret_detail)
{
    json_t *json = card_to_json(card);
    enum apm_err err = json_write_file(path, json, 0644, ret_detail);
    json_decref(json);
    return err;
}

enum apm_err card_read(const char *path, struct card *ret_card, struct error_detail *ret_detail)
{
    json_t *json = nullptr;
    enum apm_err err = json_input_file(path, CARD_FILE_BYTES_MAX, 0, &json, ret_detail);
    if (err != APM_OK)
        return err;
    struct card card;
    err = card_from_json(json, &card, ret_detail);
    json_decref(json);
    if (err != APM_OK)
        return err;
    if (!card_verify(&card))
        return explain(
            ret_detail, APM_ERR_BAD_INPUT,
            "%s: the signature does not match: the card was changed after keygen wrote it", path);
    *ret_card = card;
    return APM_OK;
}
