#include "services/cli/login/login_exchange.h"

#include <poll.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/net/http_client.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/login.h"

#define PAUSE_MS 1000

/* One attempt at one gateway. It has a key of its own, so a lost answer leaves only a login that
 * nobody can use. */
struct attempt {
    const struct login_wish *wish;
    const struct login_folder *folder;
    const char *url;
    uint64_t deadline_ms;
    struct command_error *error;
};

static bool lacks_room(enum outcome outcome)
{
    return outcome == OUTCOME_STATE_FULL || outcome == OUTCOME_ACTOR_SHARE_FULL ||
           outcome == OUTCOME_NAMES_FULL || outcome == OUTCOME_LEASE_SHARE_FULL ||
           outcome == OUTCOME_LEASE_QUEUE_FULL || outcome == OUTCOME_OBJECT_SHARE_FULL ||
           outcome == OUTCOME_OBJECT_LEASE_FULL || outcome == OUTCOME_SCHEMA_FULL ||
           outcome == OUTCOME_CANDIDATES_FULL;
}

static void explain_refusal(const struct attempt *attempt, unsigned status, const json_t *body)
{
    const enum apm_err err = status == 401 || status == 403                    ? APM_ERR_DENIED
                             : status == 408 || status == 429 || status >= 500 ? APM_ERR_UNREACHABLE
                                                                               : APM_ERR_REJECTED;

    if (status == 404 || json_object_get(body, "message") == NULL) {
        (void)command_fail(attempt->error, err, "%s offers no login: status %u", attempt->url,
                           status);
        command_hint(attempt->error,
                     "give the gateway's URL without a path; an old gateway has to be upgraded");
        return;
    }
    (void)command_fail(attempt->error, err, "%s refuses the login: %s", attempt->url,
                       json_text(body, "message"));
    if (err == APM_ERR_DENIED)
        command_hint(attempt->error, "on the gateway's host, see its log and `apm2 gateway list`");
    else if (lacks_room(error_code_of(json_text(body, "code")).outcome))
        command_hint(attempt->error,
                     "wait until other logins have ended, or have the quota raised");
}

/* Consumes `input`, which is NULL for a GET. NULL: it has failed. */
static json_t *ask(const struct attempt *attempt, const char *route, json_t *input)
{
    char *url = mem_printf("%s/v1/%s", attempt->url, route),
         *text = json_dumps(input, JSON_COMPACT);
    const uint64_t now_ms = clock_mono_ms();
    const struct fetch_request request = {
        .url = url,
        .body = text,
        .bearer = attempt->wish->token,
        .authority = attempt->wish->authority,
        .timeout_ms = attempt->deadline_ms > now_ms ? attempt->deadline_ms - now_ms : 1,
        .bytes_max = LARGE_JSON_BYTES_MAX};
    struct error_detail detail = {""};
    unsigned status = 0;
    struct buf body;
    const enum apm_err err = http_fetch(&request, &status, &body, &detail);

    json_decref(input);
    free(text);
    free(url);
    if (err != APM_OK) {
        (void)command_fail(attempt->error, err, "%s: %s", attempt->url, detail.text);
        command_hint(attempt->error, "check the gateway's URL; --cacert names a private authority");
        return NULL;
    }
    json_t *answer = json_loads(buf_str(&body), 0, NULL);
    buf_release(&body);
    if (status == 200 && json_is_string(json_object_get(answer, "identity")))
        return answer;
    explain_refusal(attempt, status, answer);
    json_decref(answer);
    return NULL;
}

static enum apm_err keep_cluster(const struct attempt *attempt, const json_t *terms,
                                 const struct hash *chain)
{
    const struct login_folder *folder = attempt->folder;
    const struct known_members *known = attempt->wish->known;

    if (known == NULL) {
        if (json_object_get(terms, "validators") != NULL &&
            login_folder_write(folder->validators, json_text(terms, "validators"),
                               attempt->error) != APM_OK)
            return attempt->error->err;
        return login_folder_write(folder->genesis, json_text(terms, "genesis"), attempt->error);
    }
    if (!hash_eq(&known->genesis->chain, chain))
        return command_fail(attempt->error, APM_ERR_GENESIS,
                            "%s serves another cluster than --cluster names", attempt->url);
    if (membership_write(folder->dir, &known->view.members) != APM_OK)
        return command_fail(attempt->error, APM_ERR_IO, "cannot write %s", folder->validators);
    return login_folder_write(folder->genesis, attempt->wish->genesis, attempt->error);
}

static json_t *enrol_new_key(const struct attempt *attempt, const struct login_consent *consent)
{
    const uint64_t ttl_ms = attempt->wish->ttl_ms;
    uint8_t statement[LOGIN_CONSENT_BYTES];
    struct sign_pair pair;
    struct sig signature;

    sign_pair_new(&pair);
    login_consent_statement(consent, statement);
    MUST(crypto_sign_detached(signature.b, NULL, statement, sizeof(statement), pair.secret) == 0);
    json_t *key = json_of_hex(pair.public_key.b, sizeof(pair.public_key.b));
    json_t *login = ask(attempt, "login",
                        json_pack("{s:O, s:o, s:o*}", "public_key", key, "consent",
                                  json_of_hex(signature.b, sizeof(signature.b)), "ttl_ms",
                                  ttl_ms != 0 ? json_integer((json_int_t)ttl_ms) : NULL));
    (void)json_object_set_new(login, "public_key", key);
    if (login != NULL &&
        login_folder_keep_key(attempt->folder, &pair, json_u64(login, "expires_ms"),
                              attempt->error) != APM_OK) {
        json_decref(login);
        login = NULL;
    }
    sign_pair_wipe(&pair);
    return login;
}

static json_t *try_gateway(const struct attempt *attempt)
{
    json_t *terms = ask(attempt, "login/terms", NULL), *login = NULL;

    if (terms == NULL)
        return NULL;
    struct login_consent consent = {.place = {.space = log_text(json_text(terms, "namespace")),
                                              .member = log_text(json_text(terms, "member"))},
                                    .identity = log_text(json_text(terms, "identity"))};
    if (!hex_decode(json_text(terms, "chain_id"), sizeof(struct hash), consent.place.chain.b) ||
        !hex_decode(json_text(terms, "voucher"), sizeof(struct key), consent.voucher.b))
        explain_refusal(attempt, 200, NULL);
    else if (keep_cluster(attempt, terms, &consent.place.chain) == APM_OK)
        login = enrol_new_key(attempt, &consent);
    json_decref(terms);
    return login;
}

/* Each gateway gets its share of the time. One that refuses may only have an outdated folder of
 * callers, so the others are asked too. A refusal is then the better explanation. */
static json_t *try_all(struct attempt attempt, uint64_t deadline_ms,
                       struct command_error *ret_error)
{
    const size_t n = json_array_size(attempt.wish->urls);
    json_t *login = NULL;

    for (size_t i = 0; i < n && login == NULL; i++) {
        const uint64_t now_ms = clock_mono_ms();
        struct command_error error = {0};
        attempt.url = json_string_value(json_array_get(attempt.wish->urls, i));
        attempt.deadline_ms = now_ms + (deadline_ms > now_ms ? deadline_ms - now_ms : 0) / (n - i);
        attempt.error = &error;
        login = try_gateway(&attempt);
        if (i == 0 || error.err != APM_ERR_UNREACHABLE)
            *ret_error = error;
    }
    return login;
}

enum apm_err login_exchange(const struct login_wish *wish, const struct login_folder *folder,
                            json_t **ret_login, struct command_error *ret_error)
{
    const uint64_t deadline_ms = clock_mono_ms() + wish->timeout_ms;

    for (;;) {
        *ret_login =
            try_all((struct attempt){.wish = wish, .folder = folder}, deadline_ms, ret_error);
        if (ret_error->err != APM_ERR_UNREACHABLE ||
            clock_mono_ms() + UINT64_C(2) * PAUSE_MS > deadline_ms)
            break;
        if (say_has_progress())
            say_progress("trying again: %s", ret_error->message);
        (void)poll(NULL, 0, PAUSE_MS);
    }
    say_progress_end();
    return ret_error->err;
}
