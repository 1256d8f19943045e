/*
 * token_match - chooses the caller for which an OIDC token stands, and says why others refuse it.
 *
 * No I/O. A token may match several callers. Unless its sender names one, it stands for the one
 * that was added first, so that a new caller never takes a token away from a working one.
 */
#ifndef APM2_TOKEN_MATCH_H
#define APM2_TOKEN_MATCH_H

#include "common/platform/keys/caller_file.h"
#include "common/platform/keys/jwt.h"
#include "common/platform/os/buf.h"

/* A caller has two rules during the overlap of a rotation. */
#define TOKEN_RULES_MAX (2 * CALLERS_MAX)
/* How many of the callers that refuse a token are explained. */
#define TOKEN_NEAREST_MAX 3u

/* How one rule of a caller judges the token's claims. */
struct token_fit {
    const struct caller_file *file;
    const struct oidc_rule *rule;
    void *owner; /* whatever token_fits_add was given */
    bool has_issuer, has_audience;
    struct span unmet;       /* the name of the first claim that differs; empty: none does */
    uint32_t n_met, n_unmet; /* names of claims */
};

/* Set `claims`, and zero the rest. It borrows the claims and the callers' files. */
struct token_fits {
    const json_t *claims;
    /* First those that match, from the oldest on. Then the others, from the nearest on. */
    struct token_fit list[TOKEN_RULES_MAX];
    uint32_t n;
};

/* Judges the caller's rules that are in force at this Unix time. */
void token_fits_add(struct token_fits *fits, const struct caller_file *file, void *owner,
                    uint64_t now_ms);
bool token_fit_matches(const struct token_fit *fit);

/* Checks the token's signature with the keys of the fit's rule. JWT_NO_KEYS says that those cannot
 * be had at the moment. */
struct token_prover {
    enum jwt_verdict (*prove)(void *state, const struct token_fit *fit);
    void *state;
};

struct token_choice {
    enum jwt_verdict verdict;
    /* The chosen one. After a refusal, one whose claims the token has, but whose keys do not verify
     * it. Otherwise nullptr. */
    const struct token_fit *fit;
};

/* `name` is that of the caller which the token's sender wants, or empty. */
struct token_choice token_choose(const struct token_fits *fits, const char *name,
                                 struct token_prover prover);

/* Appends a sentence of less than 700 bytes: that the caller matches, or what differs. */
void token_fit_explain(const struct token_fit *fit, const json_t *claims, struct buf *text);
/* A new array of such sentences: for the caller that `name` names, for those that match, and for
 * the nearest others. */
json_t *token_fits_explain(const struct token_fits *fits, const char *name);

/* Can one token match both rules? Claims that are lists are not considered. */
bool token_rules_overlap(const struct oidc_rule *a, const struct oidc_rule *b);

#endif
