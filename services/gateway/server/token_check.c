#include "services/gateway/server/token_check.h"

#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/token_match.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/gateway/oidc/issuer.h"

/* ---- the issuers ---- */

/* The copy of the keys goes beside the genesis file, where it outlasts a reboot. It decides which
 * tokens count, so that folder has to be the gateway's own. */
static struct issuer *new_issuer(const struct server *server, const struct key_source *source)
{
    char *genesis = mem_strdup(server->genesis);
    const char *folder = dirname(genesis);
    struct stat status;

    if (stat(folder, &status) != 0 || status.st_uid != geteuid() ||
        (status.st_mode & S_IWOTH) != 0 || access(folder, W_OK) != 0)
        folder = server->env->run_dir;
    struct issuer *issuer = issuer_new(source, folder);
    free(genesis);
    return issuer;
}

/* Finds or makes it. The first `*n_used` issuers are those that some rule needs. */
static struct issuer *issuer_for(struct server *server, const struct key_source *source,
                                 uint32_t *n_used)
{
    struct tokens *tokens = &server->tokens;
    uint32_t i = 0;

    while (i < tokens->n_issuers &&
           memcmp(&tokens->issuers[i]->source, source, sizeof(*source)) != 0)
        i++;
    if (i == N_ELEMENTS(tokens->issuers)) /* the last one is not used so far */
        issuer_free(&tokens->issuers[i = --tokens->n_issuers]);
    if (i == tokens->n_issuers)
        tokens->issuers[tokens->n_issuers++] = new_issuer(server, source);
    struct issuer *issuer = tokens->issuers[i];
    if (i >= *n_used) {
        tokens->issuers[i] = tokens->issuers[*n_used];
        tokens->issuers[(*n_used)++] = issuer;
    }
    return issuer;
}

void tokens_follow_callers(struct server *server)
{
    const uint64_t now_ms = clock_wall_ms();
    struct tokens *tokens = &server->tokens;
    uint32_t n_used = 0;

    token_cache_clear(&tokens->cache);
    tokens->overlap_end_ms = 0;
    for (uint32_t i = 0; i < server->callers.n; i++) {
        struct caller *caller = server->callers.list[i];
        const struct caller_file *file = &caller->file;
        caller->issuers[0] = caller->issuers[1] = nullptr;
        if (!caller->is_usable || file->oidc.issuer[0] == 0)
            continue;
        caller->issuers[0] = issuer_for(server, &file->oidc.keys, &n_used);
        if (file->previous_oidc.issuer[0] == 0 || now_ms >= file->previous_until_ms)
            continue;
        caller->issuers[1] = issuer_for(server, &file->previous_oidc.keys, &n_used);
        if (tokens->overlap_end_ms == 0 || file->previous_until_ms < tokens->overlap_end_ms)
            tokens->overlap_end_ms = file->previous_until_ms;
    }
    while (tokens->n_issuers > n_used)
        issuer_free(&tokens->issuers[--tokens->n_issuers]);
    if (tokens->n_issuers > 0)
        randombytes_buf(tokens->cache.key, sizeof(tokens->cache.key));
}

void tokens_turn(struct server *server)
{
    struct tokens *tokens = &server->tokens;
    uint32_t n_failing = 0;

    /* A former issuer may be shut down, which must not raise an alert. */
    if (tokens->overlap_end_ms != 0 && clock_wall_ms() >= tokens->overlap_end_ms)
        tokens_follow_callers(server);
    for (uint32_t i = 0; i < tokens->n_issuers; i++) {
        struct issuer *issuer = tokens->issuers[i];
        const bool was_fetching = issuer->call != nullptr, has_changed = issuer_turn(issuer);
        if (has_changed)
            token_cache_clear(&tokens->cache);
        tokens->n_news += has_changed || (was_fetching && issuer->call == nullptr);
        n_failing += issuer->is_failing;
    }
    metric_set(server->env->metrics, METRIC_gateway_issuers_failing, n_failing);
}

/* ---- a token ---- */

struct search {
    char name[CALLER_NAME_MAX + 1]; /* of the caller that is wanted; empty: any */
    struct jwt jwt;
    struct token_fits fits;
    bool may_fetch, may_change;
    const struct issuer *tried; /* the last one, and what its keys say of the signature */
    enum jwt_verdict signature;
};

/* Returns what follows the name. */
static struct span take_name(struct span token, char ret_name[CALLER_NAME_MAX + 1])
{
    const uint8_t *colon = memchr(token.data, ':', min_u64(token.size, CALLER_NAME_MAX + 1));
    const size_t size = colon != nullptr ? (size_t)(colon - token.data) : 0;

    if (span_to_text(span_of(token.data, size), ret_name, CALLER_NAME_MAX + 1) &&
        caller_name_is_valid(ret_name))
        return span_of(colon + 1, token.size - size - 1);
    ret_name[0] = 0;
    return token;
}

static bool is_previous(const struct token_fit *fit)
{
    return fit->rule != &fit->file->oidc;
}

/* An unknown key may be a new one, as long as the issuer has not answered since. Only a token with
 * a caller's claims causes a fetch. */
static enum jwt_verdict prove(void *state, const struct token_fit *fit)
{
    struct issuer *issuer = ((struct caller *)fit->owner)->issuers[is_previous(fit)];
    struct search *search = state;

    if (issuer == nullptr) /* the clock has been set back into an overlap */
        return JWT_UNKNOWN_KEY;
    if (search->tried != issuer)
        search->signature = jwt_verify(&search->jwt, issuer->keys);
    search->tried = issuer;
    if (search->signature == JWT_GOOD || !token_fit_matches(fit))
        return search->signature;
    const bool is_fetching = search->may_fetch ? issuer_demand(issuer) : issuer->call != nullptr;
    search->may_change |= is_fetching;
    return search->signature == JWT_UNKNOWN_KEY && (issuer->is_failing || is_fetching)
               ? JWT_NO_KEYS
               : search->signature;
}

/* Whole sentences, for as long as they fit. */
static void explain_refusal(const struct search *search, struct token_result *result)
{
    static const char rest[] = "; `apm2 gateway match` shows more";
    const size_t room = sizeof(result->detail) - sizeof(rest);
    const json_t *claims = search->jwt.claims;
    char *text = result->detail;

    (void)snprintf(text, room, "it names %.100s at %.80s", json_text(claims, "sub"),
                   json_text(claims, "iss"));
    json_t *sentences =
        search->fits.n > 0 ? token_fits_explain(&search->fits, search->name) : nullptr;
    for (size_t i = 0; i < json_array_size(sentences); i++) {
        const json_t *sentence = json_array_get(sentences, i);
        const size_t size = strlen(text);
        if (size + strlen("; ") + json_string_length(sentence) > room) {
            memcpy(text + size, rest, sizeof(rest));
            break;
        }
        (void)snprintf(text + size, sizeof(result->detail) - size, "; %s",
                       json_string_value(sentence));
    }
    json_decref(sentences);
}

static struct token_meaning meaning_of(const struct search *search, const struct token_fit *fit)
{
    const struct caller_file *file = fit->file;

    return (struct token_meaning){
        fit->owner, oidc_rule_subject(fit->rule, search->jwt.claims),
        min_u64(search->jwt.ends_ms, is_previous(fit) ? file->previous_until_ms : UINT64_MAX),
        is_previous(fit) ? file->previous.hash : file->credential};
}

static void check_anew(struct server *server, struct span token, struct search *search,
                       struct token_result *result)
{
    const uint64_t now_ms = clock_wall_ms();
    struct token_choice choice = {jwt_read(take_name(token, search->name), now_ms, &search->jwt),
                                  nullptr};

    search->fits.claims = search->jwt.claims;
    if (choice.verdict == JWT_GOOD) {
        for (uint32_t i = 0; i < server->callers.n; i++) {
            struct caller *caller = server->callers.list[i];
            if (caller->issuers[0] != nullptr)
                token_fits_add(&search->fits, &caller->file, caller, now_ms);
        }
        choice = token_choose(&search->fits, search->name, (struct token_prover){prove, search});
    }
    result->verdict = choice.verdict;
    result->has_claims = choice.fit != nullptr;
    if (choice.verdict == JWT_GOOD) {
        MUST(choice.fit != nullptr);
        const struct token_meaning meaning = meaning_of(search, choice.fit);
        result->meaning = token_cache_add(&server->tokens.cache, token, &meaning);
    } else if (search->jwt.claims != nullptr) {
        result->may_change = search->may_change;
        explain_refusal(search, result);
    }
    jwt_release(&search->jwt);
}

void token_check(struct server *server, struct span token, bool may_fetch,
                 struct token_result *ret_result)
{
    ret_result->meaning = token_cache_find(&server->tokens.cache, token, clock_wall_ms());
    ret_result->verdict = JWT_GOOD;
    ret_result->has_claims = true;
    ret_result->may_change = false;
    ret_result->detail[0] = 0;
    if (ret_result->meaning != nullptr)
        return;
    struct search *search = mem_new(1, sizeof(*search));
    search->may_fetch = may_fetch;
    check_anew(server, token, search, ret_result);
    free(search);
}
