#include "services/cli/ops/gateway/token_trial.h"

#include "common/platform/json/json_field.h"
#include "common/platform/keys/token_match.h"
#include "common/platform/net/issuer_fetch.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/gateway/caller_rivals.h"

struct trial {
    const char *named; /* the caller that is wanted, or "" */
    struct jwt jwt;
    struct token_fits fits;
    struct token_choice choice;
    json_t *unserved; /* a sentence for each caller that gateways refuse */

    const struct key_source *source; /* that was asked last */
    enum jwt_verdict signature;
    struct error_detail fetch_trouble;
};

static enum jwt_verdict prove(void *state, const struct token_fit *fit)
{
    struct trial *trial = state;
    json_t *keys = nullptr;

    if (trial->source != nullptr &&
        memcmp(trial->source, &fit->rule->keys, sizeof(*trial->source)) == 0)
        return trial->signature;
    trial->source = &fit->rule->keys;
    trial->signature = issuer_fetch_keys(trial->source, &keys, &trial->fetch_trouble) == APM_OK
                           ? jwt_verify(&trial->jwt, keys)
                           : JWT_NO_KEYS;
    json_decref(keys);
    return trial->signature;
}

/* The claims of a token that has expired are still explained, because it is often one from a job
 * that has failed a while ago. */
static void judge(struct trial *trial, const char *token, const struct oidc_callers *callers)
{
    const uint64_t now_ms = clock_wall_ms();

    trial->choice.verdict = jwt_read(span_of_text(token), now_ms, &trial->jwt);
    trial->fits.claims = trial->jwt.claims;
    for (uint32_t i = 0; i < callers->n && json_is_object(trial->jwt.claims); i++) {
        struct rule_risk risk;
        if (caller_file_screen(callers->list[i], &risk))
            token_fits_add(&trial->fits, callers->list[i], nullptr, now_ms);
        else
            (void)json_array_append_new(trial->unserved,
                                        json_sprintf("%s takes no token, because its rule %s",
                                                     callers->list[i]->name, risk.what));
    }
    if (trial->choice.verdict == JWT_GOOD)
        trial->choice =
            token_choose(&trial->fits, trial->named, (struct token_prover){prove, trial});
}

static json_t *report_of(const struct trial *trial)
{
    const struct token_fits *fits = &trial->fits;
    const bool is_good = trial->choice.verdict == JWT_GOOD;
    json_t *matches = json_array(), *seen = json_object();

    for (uint32_t i = 0; i < fits->n && token_fit_matches(&fits->list[i]); i++) {
        const char *name = fits->list[i].file->name;
        if (json_object_get(seen, name) == nullptr)
            (void)json_array_append_new(matches, json_string(name));
        json_set(seen, name, json_true());
    }
    json_decref(seen);
    json_t *sentences = fits->n > 0 ? token_fits_explain(fits, trial->named) : json_array();
    (void)json_array_extend(sentences, trial->unserved);
    return json_pack("{s:O*, s:O*, s:s?, s:s*, s:o, s:o}", "subject",
                     json_object_get(fits->claims, "sub"), "issuer",
                     json_object_get(fits->claims, "iss"), "caller",
                     is_good ? trial->choice.fit->file->name : nullptr, "refusal",
                     is_good ? nullptr : jwt_verdict_text(trial->choice.verdict), "matches",
                     matches, "explanation", sentences);
}

/* A verdict's text has the cause, and may have advice for the gateway's clients after it. */
static void refuse(enum jwt_verdict verdict, struct command_error *error)
{
    const char *text = jwt_verdict_text(verdict), *advice = strstr(text, "; ");

    (void)command_fail(error, APM_ERR_DENIED, "%.*s", (int)strcspn(text, ";"), text);
    if (verdict == JWT_OTHER_CLAIMS || verdict == JWT_OTHER_AUDIENCE)
        command_hint(error, "use a token with the claims that a caller wants, or change the "
                            "caller's rule with `apm2 gateway rotate`");
    else if (verdict == JWT_OTHER_CALLER)
        command_hint(error, "name a caller that matches, or leave out --caller and APM2_CALLER");
    else
        command_hint(error, "%-s",
                     advice != nullptr ? advice + 2 : "get a new token from its issuer");
}

enum apm_err token_trial(const struct caller_folder *folder, const char *token, const char *named,
                         json_t **ret_report, struct command_error *ret_error)
{
    struct trial trial = {.named = named != nullptr ? named : "", .unserved = json_array()};
    struct oidc_callers callers;

    if (oidc_callers_read(folder, &callers, ret_error) == APM_OK) {
        judge(&trial, token, &callers);
        *ret_report = report_of(&trial);
        if (trial.choice.verdict == JWT_NO_KEYS)
            (void)command_fail(ret_error, APM_ERR_UNREACHABLE,
                               "cannot fetch the issuer's keys to check the signature: %s",
                               trial.fetch_trouble.text);
        else if (trial.choice.verdict != JWT_GOOD)
            refuse(trial.choice.verdict, ret_error);
    }
    jwt_release(&trial.jwt);
    json_decref(trial.unserved);
    oidc_callers_release(&callers);
    return ret_error->err;
}
