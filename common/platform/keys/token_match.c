#include "common/platform/keys/token_match.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"

constexpr int SHOWN_BYTES_MAX = 160;
constexpr unsigned SENTENCE_BYTES_MAX = 1024;

/* ---- the order ---- */

bool token_fit_matches(const struct token_fit *fit)
{
    return fit->has_issuer && fit->has_audience && fit->unmet.size == 0;
}

static uint32_t distance_of(const struct token_fit *fit)
{
    return fit->n_unmet + !fit->has_audience + !fit->has_issuer;
}

/* Of two rules that differ equally, the one with more claims in common was probably meant. */
static bool goes_before(const struct token_fit *a, const struct token_fit *b)
{
    if (a->has_issuer != b->has_issuer)
        return a->has_issuer;
    if (distance_of(a) != distance_of(b))
        return distance_of(a) < distance_of(b);
    if (!token_fit_matches(a) && a->n_met != b->n_met)
        return a->n_met > b->n_met;
    if (a->file->added_ms != b->file->added_ms)
        return a->file->added_ms < b->file->added_ms;
    return strcmp(a->file->name, b->file->name) < 0;
}

static void add_rule(struct token_fits *fits, struct token_fit fit)
{
    uint32_t at = fits->n++;

    MUST(at < TOKEN_RULES_MAX);
    fit.has_issuer = strcmp(fit.rule->issuer, json_text(fits->claims, "iss")) == 0;
    fit.has_audience = oidc_rule_has_audience(fit.rule, fits->claims);
    fit.unmet = oidc_rule_find_unmet(fit.rule, fits->claims);
    oidc_rule_count(fit.rule, fits->claims, &fit.n_met, &fit.n_unmet);
    if (fit.unmet.size > 0 && fit.n_unmet == 0) /* a claim that the rule only implies */
        fit.n_unmet = 1;
    for (; at > 0 && goes_before(&fit, &fits->list[at - 1]); at--)
        fits->list[at] = fits->list[at - 1];
    fits->list[at] = fit;
}

void token_fits_add(struct token_fits *fits, const struct caller_file *file, void *owner,
                    uint64_t now_ms)
{
    if (file->oidc.issuer[0] != 0)
        add_rule(fits, (struct token_fit){.file = file, .rule = &file->oidc, .owner = owner});
    if (file->previous_oidc.issuer[0] != 0 && now_ms < file->previous_until_ms)
        add_rule(fits,
                 (struct token_fit){.file = file, .rule = &file->previous_oidc, .owner = owner});
}

/* ---- the choice ---- */

/* After the oldest caller that the token may stand for, only these still count: that caller's other
 * rule if its keys were missing, and callers of the same age if they were not. A token does not go
 * to a younger caller for want of keys, because its rights must not depend on an outage. */
static bool can_change(struct token_choice choice, const struct token_fit *fit)
{
    if (choice.verdict == JWT_NO_KEYS)
        return fit->file == choice.fit->file;
    return choice.verdict != JWT_GOOD ||
           (fit->file != choice.fit->file && fit->file->added_ms == choice.fit->file->added_ms);
}

static enum jwt_verdict why_none_matches(const struct token_fits *fits, const char *name,
                                         struct token_prover prover)
{
    const struct token_fit *nearest = &fits->list[0];

    if (fits->n == 0 || !nearest->has_issuer)
        return JWT_UNKNOWN_ISSUER;
    const enum jwt_verdict signature = prover.prove(prover.state, nearest);
    if (signature != JWT_GOOD && signature != JWT_NO_KEYS)
        return signature;
    if (name[0] != 0)
        return JWT_OTHER_CALLER;
    return nearest->has_audience ? JWT_OTHER_CLAIMS : JWT_OTHER_AUDIENCE;
}

struct token_choice token_choose(const struct token_fits *fits, const char *name,
                                 struct token_prover prover)
{
    struct token_choice choice = {JWT_OTHER_CLAIMS, nullptr};

    for (uint32_t i = 0; i < fits->n && token_fit_matches(&fits->list[i]); i++) {
        const struct token_fit *fit = &fits->list[i];
        if ((name[0] != 0 && strcmp(fit->file->name, name) != 0) || !can_change(choice, fit))
            continue;
        const enum jwt_verdict verdict = prover.prove(prover.state, fit);
        if (choice.verdict == JWT_GOOD && verdict == JWT_GOOD)
            return (struct token_choice){JWT_AMBIGUOUS, nullptr};
        if (choice.verdict != JWT_GOOD &&
            (choice.fit == nullptr || verdict == JWT_GOOD || verdict == JWT_NO_KEYS))
            choice = (struct token_choice){verdict, fit};
    }
    if (choice.fit == nullptr)
        choice.verdict = why_none_matches(fits, name, prover);
    return choice;
}

/* ---- the explanation ---- */

/* As JSON in ASCII, which also shows characters that look like others. Takes the reference. */
static void show(json_t *value, struct buf *text)
{
    char *shown = json_dumps(value, JSON_ENCODE_ANY | JSON_ENSURE_ASCII | JSON_COMPACT);

    if (shown == nullptr)
        (void)buf_text(text, "none");
    else
        (void)buf_printf(text, "%.*s%s", SHOWN_BYTES_MAX, shown,
                         strlen(shown) > SHOWN_BYTES_MAX ? "..." : "");
    free(shown);
    json_decref(value);
}

/* Takes `wanted`, which is nullptr for a claim that the rule does not list. */
static void contrast(json_t *wanted, const json_t *present, struct buf *text)
{
    (void)buf_text(text, ": ");
    if (wanted != nullptr) {
        (void)buf_text(text, "it wants ");
        show(wanted, text);
        (void)buf_text(text, ", and ");
    }
    (void)buf_text(text, "the token has ");
    show(json_deep_copy(present), text);
}

/* One value, or a list of the alternatives. nullptr: there is none. */
static json_t *values_of(const struct oidc_rule *rule, struct span name)
{
    json_t *values = json_array();

    for (uint32_t i = 0; i < rule->n_claims; i++)
        if (span_eq(span_of(rule->claims[i], strcspn(rule->claims[i], "=")), name))
            (void)json_array_append_new(values, json_string(rule->claims[i] + name.size + 1));
    json_t *result = json_incref(json_array_size(values) > 1 ? values : json_array_get(values, 0));
    json_decref(values);
    return result;
}

void token_fit_explain(const struct token_fit *fit, const json_t *claims, struct buf *text)
{
    const uint32_t distance = distance_of(fit);

    (void)buf_printf(text, "%s%s ", fit->file->name,
                     fit->rule == &fit->file->oidc ? "" : " (before its rotation)");
    if (!fit->has_issuer) {
        (void)buf_text(text, "refuses the claim iss");
        contrast(json_string(fit->rule->issuer), json_object_get(claims, "iss"), text);
    } else if (!fit->has_audience) {
        (void)buf_text(text, "refuses the claim aud");
        contrast(json_string(fit->rule->audience), json_object_get(claims, "aud"), text);
    } else if (fit->unmet.size > 0) {
        (void)buf_printf(text, "refuses the claim %.*s",
                         fit->unmet.size < SHOWN_BYTES_MAX ? (int)fit->unmet.size : SHOWN_BYTES_MAX,
                         (const char *)fit->unmet.data);
        contrast(values_of(fit->rule, fit->unmet), oidc_claim_find(claims, fit->unmet), text);
    } else {
        (void)buf_text(text, "matches");
    }
    if (distance > 1)
        (void)buf_printf(text, " (%u more %s)", distance - 1,
                         distance == 2 ? "claim differs" : "claims differ");
}

json_t *token_fits_explain(const struct token_fits *fits, const char *name)
{
    json_t *sentences = json_array();
    uint32_t n_named = 0, n_nearest = 0;
    struct buf text;

    buf_init(&text, SENTENCE_BYTES_MAX);
    for (uint32_t i = 0; i < fits->n; i++) {
        const struct token_fit *fit = &fits->list[i];
        const bool is_named = strcmp(fit->file->name, name) == 0;
        if (!is_named && !token_fit_matches(fit) && n_nearest++ >= TOKEN_NEAREST_MAX)
            continue;
        buf_clear(&text);
        token_fit_explain(fit, fits->claims, &text);
        (void)json_array_insert_new(sentences, is_named ? n_named++ : json_array_size(sentences),
                                    json_string_nocheck(buf_str(&text)));
    }
    buf_release(&text);
    if (name[0] != 0 && n_named == 0)
        (void)json_array_insert_new(sentences, 0,
                                    json_sprintf("no caller named %s takes OIDC tokens", name));
    return sentences;
}

/* ---- two rules ---- */

static bool has_star(const char *claim)
{
    return claim[strlen(claim) - 1] == '*';
}

/* Both are NAME=VALUE. */
static bool can_agree(const char *a, const char *b)
{
    return (has_star(a) && strncmp(a, b, strlen(a) - 1) == 0) ||
           (has_star(b) && strncmp(a, b, strlen(b) - 1) == 0) || strcmp(a, b) == 0;
}

static bool has_same_name(const char *a, const char *b)
{
    return strncmp(a, b, strcspn(a, "=") + 1) == 0;
}

/* Does `b` leave a value for the claim that `a` has at this index, or for an alternative of it? */
static bool leaves_value(const struct oidc_rule *a, uint32_t index, const struct oidc_rule *b)
{
    bool is_bound = false;

    for (uint32_t k = 0; k < b->n_claims; k++) {
        if (!has_same_name(a->claims[index], b->claims[k]))
            continue;
        is_bound = true;
        for (uint32_t i = 0; i < a->n_claims; i++)
            if (can_agree(a->claims[i], b->claims[k]))
                return true;
    }
    return !is_bound;
}

bool token_rules_overlap(const struct oidc_rule *a, const struct oidc_rule *b)
{
    if (strcmp(a->issuer, b->issuer) != 0 || strcmp(a->audience, b->audience) != 0)
        return false;
    for (uint32_t i = 0; i < a->n_claims; i++)
        if (!leaves_value(a, i, b))
            return false;
    return true;
}
