#include "services/cli/ops/login/login_exchange.h"

#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/keys/jwt.h"
#include "common/platform/net/http_client.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/login.h"
#include "services/cli/ops/login/id_token.h"
#include "services/cli/ops/login/login_out.h"
#include "services/cli/ops/login/login_plan.h"

/* One attempt at one gateway. It has a key of its own, so a lost answer leaves only a login that
 * nobody can use. */
struct attempt {
    json_t *(*run)(struct attempt *attempt); /* nullptr as its result: it has failed */
    struct login_wish *wish;
    const struct login_folder *folder; /* for a new login */
    const json_t *login;               /* for an extension */
    const char *url;
    uint64_t deadline_ms;
    struct command_error *error;
    bool is_untrusted; /* the gateway's certificate */
};

/* A job often does not know which audience was requested for it. */
static void hint_at_token(const struct attempt *attempt)
{
    struct jwt jwt;

    (void)jwt_read(span_of_text(attempt->wish->token), clock_wall_ms(), &jwt);
    const json_t *audience = json_object_get(jwt.claims, "aud");
    char *shown = json_show(audience != nullptr ? audience : json_null(), 0);
    command_hint(attempt->error,
                 "on the gateway's host, see its log or `apm2 gateway match`; the token is for the "
                 "audience %-.200s, which --audience sets in GitHub Actions",
                 shown);
    free(shown);
    jwt_release(&jwt);
}

static void explain_refusal(const struct attempt *attempt, unsigned status, const json_t *body)
{
    const enum apm_err err = status == 401 || status == 403    ? APM_ERR_DENIED
                             : login_status_is_passing(status) ? APM_ERR_UNREACHABLE
                                                               : APM_ERR_REJECTED;

    if (err == APM_ERR_UNREACHABLE && json_object_get(body, "message") == nullptr) {
        (void)command_fail(attempt->error, err, "%s is not available: status %u", attempt->url,
                           status);
        return;
    }
    if ((status == 404 && attempt->login == nullptr) ||
        json_object_get(body, "message") == nullptr) {
        (void)command_fail(attempt->error, err, "%s offers no login: status %u", attempt->url,
                           status);
        command_hint(attempt->error,
                     "give the gateway's URL without a path; an old gateway has to be upgraded");
        return;
    }
    (void)command_fail(attempt->error, err, "%s %s the login: %s", attempt->url,
                       err == APM_ERR_UNREACHABLE ? "cannot yet grant" : "refuses",
                       json_text(body, "message"));
    if (status == 401)
        hint_at_token(attempt);
    else if (status == 403) /* the token is good, and the message has the next step */
        command_hint(attempt->error,
                     "on the gateway's host, `apm2 gateway list` shows the callers");
    else if (error_code_of(json_text(body, "code")).outcome != 0)
        command_hint(attempt->error, "%-s", json_text(body, "hint"));
}

/* Consumes `input`, which is nullptr for a GET. nullptr: it has failed. */
static json_t *ask(struct attempt *attempt, const char *route, json_t *input)
{
    const struct login_wish *wish = attempt->wish;
    const char *caller =
        attempt->login != nullptr ? json_text(attempt->login, "caller") : wish->caller;
    const uint64_t left_ms = max_u64(1, minus_u64(attempt->deadline_ms, clock_mono_ms()));
    char *url = mem_printf("%s/v1/%s", attempt->url, route),
         *text = json_dumps(input, JSON_COMPACT),
         *bearer = caller != nullptr ? mem_printf("%s:%s", caller, wish->token) : nullptr;
    const struct fetch_request request = {
        .url = url,
        .body = text,
        .bearer = bearer != nullptr ? bearer : wish->token,
        .authority = wish->authority,
        .timeout_ms = input != nullptr ? left_ms : login_patience_ms(wish->timeout_ms, left_ms),
        .bytes_max = LARGE_JSON_BYTES_MAX,
        .ret_is_untrusted = &attempt->is_untrusted};
    struct error_detail detail = {""};
    unsigned status = 0;
    struct buf body;
    const enum apm_err err = http_fetch(&request, &status, &body, &detail);

    json_decref(input);
    free(bearer);
    free(text);
    free(url);
    if (err != APM_OK) {
        (void)command_fail(attempt->error, err, "%s: %s", attempt->url, detail.text);
        command_hint(attempt->error, "%-s",
                     attempt->is_untrusted
                         ? "name the gateway's authority with --cacert or SSL_CERT_FILE"
                         : "check the gateway's URL");
        return nullptr;
    }
    json_t *answer = json_loads(buf_str(&body), 0, nullptr);
    buf_release(&body);
    if (status == 200 && json_is_string(json_object_get(answer, "identity")))
        return answer;
    explain_refusal(attempt, status, answer);
    json_decref(answer);
    return nullptr;
}

static enum apm_err keep_cluster(const struct attempt *attempt, const json_t *terms,
                                 const struct hash *chain)
{
    const struct login_folder *folder = attempt->folder;
    const struct known_members *known = attempt->wish->known;

    if (known == nullptr) {
        if (json_object_get(terms, "validators") != nullptr &&
            login_folder_write(folder->validators, json_text(terms, "validators"),
                               attempt->error) != APM_OK)
            return attempt->error->err;
        return login_folder_write(folder->genesis, json_text(terms, "genesis"), attempt->error);
    }
    if (!hash_eq(&known->genesis->chain, chain))
        return command_fail(
            attempt->error, APM_ERR_GENESIS, "%s serves another cluster than %s names",
            attempt->url, attempt->wish->target->cluster != nullptr ? "--cluster" : "APM2_CLUSTER");
    if (membership_write(folder->dir, &known->view.members) != APM_OK)
        return command_fail(attempt->error, APM_ERR_IO, "cannot write %s", folder->validators);
    return login_folder_write(folder->genesis, attempt->wish->genesis, attempt->error);
}

/* The gateway may have granted some prefixes before one was refused. They would use up quota. */
static void end_granted_parts(const struct attempt *attempt, const json_t *terms,
                              const struct sign_pair *pair)
{
    const size_t n_parts = json_array_size(json_object_get(terms, "grants"));
    struct command_error ignored = {0};

    if (n_parts < 2 || attempt->error->err != APM_ERR_REJECTED ||
        login_folder_keep_key(attempt->folder, pair, clock_wall_ms(), &ignored) != APM_OK)
        return;
    const struct login_parts parts = {json_text(terms, "namespace"), pair->public_key, n_parts - 1};
    (void)login_out(attempt->folder, &parts, &ignored);
    (void)unlink(attempt->folder->key);
}

static json_t *enrol_new_key(struct attempt *attempt, const json_t *terms,
                             const struct login_consent *consent, uint64_t ttl_ms)
{
    uint8_t statement[LOGIN_CONSENT_BYTES];
    struct sign_pair pair;
    struct sig signature;

    sign_pair_new(&pair);
    login_consent_statement(consent, statement);
    MUST(crypto_sign_detached(signature.b, nullptr, statement, sizeof(statement), pair.secret) ==
         0);
    json_t *key = json_of_hex(pair.public_key.b, sizeof(pair.public_key.b));
    json_t *login = ask(attempt, "login",
                        json_pack("{s:O, s:o, s:o*}", "public_key", key, "consent",
                                  json_of_hex(signature.b, sizeof(signature.b)), "ttl_ms",
                                  ttl_ms != 0 ? json_integer((json_int_t)ttl_ms) : nullptr));
    (void)json_object_set_new(login, "public_key", key);
    if (login == nullptr)
        end_granted_parts(attempt, terms, &pair);
    if (login != nullptr &&
        login_folder_keep_key(attempt->folder, &pair, json_u64(login, "expires_ms"),
                              attempt->error) != APM_OK) {
        json_decref(login);
        login = nullptr;
    }
    sign_pair_wipe(&pair);
    return login;
}

static json_t *enrol_for_span(struct attempt *attempt, const json_t *terms,
                              const struct login_consent *consent)
{
    const struct login_offer offer = {json_u64(terms, "ttl_max_ms"),
                                      json_u64(terms, "life_max_ms")};
    const struct login_span span =
        login_plan_span(offer, attempt->wish->ttl_ms, attempt->wish->program != nullptr);
    const uint64_t begun_ms = clock_wall_ms();

    if (span.is_too_long) {
        (void)command_fail(attempt->error, APM_ERR_DENIED,
                           "%s refuses the login: it lasts at most %llu s with its extensions",
                           attempt->url, (unsigned long long)offer.life_max_ms / 1000);
        command_hint(attempt->error,
                     "give a shorter --ttl, or have the caller's --login-max raised");
        return nullptr;
    }
    const uint64_t first_ms = span.first_ms != 0 ? span.first_ms : offer.period_ms;
    attempt->wish->has_life_max = offer.life_max_ms != 0;
    attempt->wish->planned_end_ms = begun_ms + max_u64(first_ms, span.life_ms);
    json_t *login = enrol_new_key(attempt, terms, consent, span.first_ms);
    if (login != nullptr && span.life_ms != 0) {
        json_set_u64(login, "life_ms", span.life_ms);
        json_set_u64(login, "final_ms", begun_ms + span.life_ms);
    }
    return login;
}

static json_t *log_in(struct attempt *attempt)
{
    json_t *terms = ask(attempt, "login/terms", nullptr), *login = nullptr;

    if (terms == nullptr)
        return nullptr;
    struct login_consent consent = {.place = {.space = log_text(json_text(terms, "namespace")),
                                              .member = log_text(json_text(terms, "member"))},
                                    .identity = log_text(json_text(terms, "identity"))};
    if (!hex_decode(json_text(terms, "chain_id"), sizeof(struct hash), consent.place.chain.b) ||
        !hex_decode(json_text(terms, "voucher"), sizeof(struct key), consent.voucher.b))
        explain_refusal(attempt, 200, nullptr);
    else if (keep_cluster(attempt, terms, &consent.place.chain) == APM_OK)
        login = enrol_for_span(attempt, terms, &consent);
    json_decref(terms);
    return login;
}

static json_t *extend(struct attempt *attempt)
{
    return ask(attempt, "login/extend",
               json_pack("{s:s, s:I}", "public_key", json_text(attempt->login, "public_key"),
                         "life_ms", (json_int_t)json_u64(attempt->login, "life_ms")));
}

/* Each gateway gets its share of the time. One that refuses may only have an outdated folder of
 * callers, so the others are asked too. A refusal is then the better explanation. */
static json_t *try_all(struct attempt attempt, bool *ret_is_passing,
                       struct command_error *ret_error)
{
    const size_t n = json_array_size(attempt.wish->urls);
    const uint64_t deadline_ms = attempt.deadline_ms;
    json_t *answer = nullptr;

    *ret_is_passing = false;
    for (size_t i = 0; i < n && answer == nullptr; i++) {
        const uint64_t now_ms = clock_mono_ms();
        struct command_error error = {0};
        attempt.url = json_string_value(json_array_get(attempt.wish->urls, i));
        attempt.deadline_ms = now_ms + minus_u64(deadline_ms, now_ms) / (n - i);
        attempt.error = &error;
        attempt.is_untrusted = false;
        answer = attempt.run(&attempt);
        *ret_is_passing |= error.err == APM_ERR_UNREACHABLE && !attempt.is_untrusted;
        if (i == 0 || error.err != APM_ERR_UNREACHABLE)
            *ret_error = error;
    }
    *ret_is_passing &= ret_error->err == APM_ERR_UNREACHABLE;
    return answer;
}

static json_t *try_once(struct attempt attempt, bool *ret_is_passing,
                        struct command_error *ret_error)
{
    struct login_wish *wish = attempt.wish;
    const struct id_token_need need = {
        wish->token_file, wish->audience,
        login_patience_ms(wish->timeout_ms, minus_u64(attempt.deadline_ms, clock_mono_ms()))};

    *ret_error = (struct command_error){0};
    if (wish->token == nullptr &&
        id_token_find(&need, &wish->token, ret_is_passing, ret_error) != APM_OK)
        return nullptr;
    return try_all(attempt, ret_is_passing, ret_error);
}

static json_t *persist(struct attempt attempt, struct command_error *ret_error)
{
    const bool shows_progress = attempt.login == nullptr && tell_is_watched();
    bool is_passing = false;
    json_t *answer;

    attempt.deadline_ms = clock_mono_ms() + attempt.wish->timeout_ms;
    while ((answer = try_once(attempt, &is_passing, ret_error)) == nullptr && is_passing &&
           login_may_retry(clock_mono_ms(), attempt.deadline_ms)) {
        if (shows_progress)
            tell_progress("trying again: %s", ret_error->message);
        clock_sleep_ms(LOGIN_RETRY_PAUSE_MS);
    }
    if (shows_progress)
        tell_progress_end();
    return answer;
}

enum apm_err login_exchange(struct login_wish *wish, const struct login_folder *folder,
                            json_t **ret_login, struct command_error *ret_error)
{
    *ret_login = persist((struct attempt){log_in, wish, .folder = folder}, ret_error);
    return ret_error->err;
}

enum apm_err login_exchange_extend(struct login_wish *wish, const json_t *login,
                                   uint64_t *ret_expires_ms, struct command_error *ret_error)
{
    if (wish->token != nullptr && id_token_can_be_found_again(wish->token_file)) {
        free(wish->token);
        wish->token = nullptr;
    }
    json_t *answer = persist((struct attempt){extend, wish, .login = login}, ret_error);
    if (answer != nullptr)
        *ret_expires_ms = json_u64(answer, "expires_ms");
    json_decref(answer);
    return ret_error->err;
}
