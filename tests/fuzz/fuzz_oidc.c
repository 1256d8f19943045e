/* OIDC tokens, key sets and callers' rules. The input is tried as a token, as its claims, and as a
 * JSON list of a header, claims, a key set and a rule, which gets the fuzzer past base64. */
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_read.h"
#include "common/platform/keys/jwt.h"
#include "common/platform/keys/token_json.h"
#include "common/platform/net/http_client.h"
#include "common/platform/net/issuer_fetch.h"
#include "tests/fuzz/fuzz.h"

static void add_part(struct buf *token, const json_t *json)
{
    static char encoded[2 * JWT_BYTES_MAX];
    char *text = json_dumps(json, JSON_COMPACT);

    if (text != nullptr && strlen(text) <= JWT_BYTES_MAX)
        buf_text(token, sodium_bin2base64(encoded, sizeof(encoded), (const uint8_t *)text,
                                          strlen(text), sodium_base64_VARIANT_URLSAFE_NO_PADDING));
    buf_char(token, '.');
    free(text);
}

static void try_rule(const json_t *json, const json_t *claims)
{
    static struct oidc_rule rule, again;

    if (oidc_rule_read(json, &rule) != nullptr)
        return;
    (void)oidc_rule_has_audience(&rule, claims);
    (void)oidc_rule_find_unmet(&rule, claims);
    (void)http_url_is_safe(rule.keys.location);
    MUST(oidc_rule_find_unmet(&rule, nullptr).size > 0);
    json_t *stored = oidc_rule_json(&rule);
    MUST(oidc_rule_read(stored, &again) == nullptr && memcmp(&rule, &again, sizeof(rule)) == 0);
    json_decref(stored);
}

/* What jansson takes is read alike, unless it is nested too deeply. */
static void try_json(struct span input)
{
    if (input.size > JWT_BYTES_MAX)
        return;
    json_t *ours = token_json_read(input);
    json_t *theirs =
        json_loadb((const char *)input.data, input.size, JSON_REJECT_DUPLICATES, nullptr);
    size_t n_opened = 0;

    for (size_t i = 0; i < input.size; i++)
        n_opened += input.data[i] == '[' || input.data[i] == '{';
    /* jansson overlooks a zero byte behind a number or a word. */
    if (json_is_object(theirs) && memchr(input.data, 0, input.size) == nullptr)
        MUST(ours != nullptr && (n_opened > TOKEN_JSON_DEPTH_MAX || json_equal(ours, theirs)));
    json_decref(ours);
    json_decref(theirs);
}

static void run(struct span input)
{
    struct error_detail ignored;
    json_t *list = nullptr;
    struct buf token;
    struct jwt jwt;

    try_json(input);
    (void)jwt_read(input, 1000, &jwt);
    jwt_release(&jwt);
    if (json_read(input, &list, &ignored) != APM_OK)
        return;
    json_t *keys = issuer_keys_of(json_array_get(list, 2));
    buf_init(&token, (size_t)4 * JWT_BYTES_MAX);
    add_part(&token, json_array_get(list, 0));
    add_part(&token, json_array_get(list, 1));
    for (int i = 0; i < 86; i++) /* a signature of 64 zero bytes */
        buf_char(&token, 'A');
    if (jwt_read(buf_span(&token), 1000, &jwt) == JWT_GOOD)
        MUST(jwt_verify(&jwt, keys) != JWT_GOOD);
    try_rule(json_array_get(list, 3), json_array_get(list, 1));
    jwt_release(&jwt);
    buf_release(&token);
    json_decref(keys);
    json_decref(list);
}

const struct fuzz_target fuzz_target = {
    .run = run, .heap_base = (size_t)4 * MIB, .heap_per_byte = 64};
