/* The choice of a token's caller, and its explanation, as docs/identities.md describes them. */
#include <stdio.h>

#include "common/platform/keys/token_match.h"
#include "tests/support/unit.h"

constexpr unsigned NOW_MS = 1000;

static struct caller_file files[8];
static uint32_t n_files;
static struct token_fits fits;
static json_t *claims;

static void release(void)
{
    json_decref(claims);
}

/* `text` has NAME=VALUE with blanks between them. The location of the keys says what they prove. */
static void set_rule(struct oidc_rule *rule, const char *text)
{
    *rule = (struct oidc_rule){.issuer = "i", .audience = "a"};
    for (; *text != 0; text += strspn(text, " ")) {
        const size_t size = strcspn(text, " ");
        char *place = strncmp(text, "iss=", 4) == 0   ? rule->issuer
                      : strncmp(text, "aud=", 4) == 0 ? rule->audience
                      : strncmp(text, "key=", 4) == 0 ? rule->keys.location
                                                      : nullptr;
        if (place != nullptr)
            memcpy(place, text + 4, size - 4);
        else
            memcpy(rule->claims[rule->n_claims++], text, size);
        text += size;
    }
}

static struct caller_file *add(const char *name, uint64_t added_ms, const char *rule)
{
    struct caller_file *file = &files[n_files++];

    (void)snprintf(file->name, sizeof(file->name), "%s", name);
    file->added_ms = added_ms;
    set_rule(&file->oidc, rule);
    return file;
}

/* `more` is a JSON object. */
static void show(const char *more)
{
    json_decref(claims);
    claims = json_pack("{s:s, s:s, s:s}", "iss", "i", "aud", "a", "sub", "job");
    ck_assert_int_eq(json_object_update_new(claims, json_loads(more, 0, nullptr)), 0);
    fits = (struct token_fits){.claims = claims};
    for (uint32_t i = 0; i < n_files; i++)
        token_fits_add(&fits, &files[i], &files[i], NOW_MS);
}

static enum jwt_verdict prove(void *state, const struct token_fit *fit)
{
    const char *keys = fit->rule->keys.location;

    ck_assert(state == &fits && fit->owner == fit->file);
    if (keys[0] == 0)
        return JWT_GOOD;
    return keys[0] == 'd' ? JWT_NO_KEYS : keys[0] == 'b' ? JWT_BAD_SIGNATURE : JWT_UNKNOWN_KEY;
}

static void expect(const char *named, enum jwt_verdict verdict, const char *caller)
{
    const struct token_choice choice =
        token_choose(&fits, named, (struct token_prover){prove, &fits});

    ck_assert_int_eq(choice.verdict, verdict);
    ck_assert_pstr_eq(choice.fit != nullptr ? choice.fit->file->name : nullptr, caller);
}

static void expect_words(const char *named, const char *wanted)
{
    json_t *sentences = token_fits_explain(&fits, named);
    char text[2048] = "";

    for (size_t i = 0; i < json_array_size(sentences); i++)
        (void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%s", i > 0 ? "; " : "",
                       json_string_value(json_array_get(sentences, i)));
    ck_assert_str_eq(text, wanted);
    json_decref(sentences);
}

#define MAIN "{\"repo\": 42, \"ref\": \"main\"}"

START_TEST(the_oldest_caller_keeps_its_tokens_unless_another_is_named)
{
    add("exact", 3, "repo=42 ref=main sub=job");
    add("wide", 1, "repo=42");
    add("branches", 2, "repo=42 ref=m*");
    add("other", 0, "repo=43");
    show(MAIN);
    expect("", JWT_GOOD, "wide");
    expect("exact", JWT_GOOD, "exact");
    expect("other", JWT_OTHER_CALLER, nullptr);
    expect("wid", JWT_OTHER_CALLER, nullptr);
    expect_words("", "wide matches; branches matches; exact matches; other refuses the claim repo: "
                     "it wants \"43\", and the token has 42");
}
END_TEST

START_TEST(callers_of_one_age_are_never_guessed_between)
{
    add("b", 0, "ref=main");
    add("a", 0, "repo=42");
    add("c", 0, "ref=fix key=bad");
    add("later", 1, "repo=42");
    show(MAIN);
    expect("", JWT_AMBIGUOUS, nullptr);
    expect("b", JWT_GOOD, "b");
    ck_assert_str_eq(fits.list[0].file->name, "a");
    show("{\"repo\": 42, \"ref\": \"fix\"}");
    expect("", JWT_GOOD, "a");
    set_rule(&files[2].oidc, "ref=fix key=down");
    expect("", JWT_GOOD, "a");
}
END_TEST

static const struct {
    const char *older, *younger;
    enum jwt_verdict verdict;
    const char *caller;
} proofs[] = {
    {"repo=42", "repo=42 key=down", JWT_GOOD, "old"},
    {"repo=42 key=down", "repo=42", JWT_NO_KEYS, "old"},
    {"repo=42 key=bad", "repo=42", JWT_GOOD, "young"},
    {"repo=42 key=bad", "repo=42 key=down", JWT_NO_KEYS, "young"},
    {"repo=42 key=bad", "repo=42 key=unknown", JWT_BAD_SIGNATURE, "old"},
    {"repo=43", "repo=42 key=bad", JWT_BAD_SIGNATURE, "young"},
    {"repo=43 key=down", "repo=44", JWT_OTHER_CLAIMS, nullptr},
    {"repo=43 key=bad", "repo=44", JWT_BAD_SIGNATURE, nullptr},
    {"repo=43 ref=fix", "repo=42 aud=b", JWT_OTHER_AUDIENCE, nullptr},
    {"repo=42 iss=j", "repo=43 ref=fix", JWT_OTHER_CLAIMS, nullptr},
    {"repo=42 iss=j", "repo=42 iss=k", JWT_UNKNOWN_ISSUER, nullptr},
};

START_TEST(only_a_callers_own_keys_count_and_an_outage_changes_no_rights)
{
    add("young", 2, proofs[_i].younger);
    add("old", 1, proofs[_i].older);
    show(MAIN);
    expect("", proofs[_i].verdict, proofs[_i].caller);
}
END_TEST

START_TEST(a_caller_without_a_rule_takes_no_token)
{
    add("plain", 0, "")->oidc.issuer[0] = 0;
    files[0].previous_until_ms = NOW_MS + 1;
    show("{\"iss\": \"\"}");
    ck_assert_uint_eq(fits.n, 0);
    expect("", JWT_UNKNOWN_ISSUER, nullptr);
    expect_words("plain", "no caller named plain takes OIDC tokens");
}
END_TEST

START_TEST(the_previous_rule_counts_during_its_overlap)
{
    struct caller_file *file = add("ci", 1, "repo=42 iss=j");

    set_rule(&file->previous_oidc, "repo=42");
    file->previous_until_ms = NOW_MS + 1;
    show(MAIN);
    expect("", JWT_GOOD, "ci");
    expect_words("ci",
                 "ci (before its rotation) matches; ci refuses the claim iss: it wants \"j\", "
                 "and the token has \"i\"");
    set_rule(&file->oidc, "repo=42");
    show(MAIN);
    expect("", JWT_GOOD, "ci");
    ck_assert(fits.list[0].rule == &file->oidc);
    set_rule(&file->oidc, "repo=42 key=down");
    expect("", JWT_GOOD, "ci");
    file->previous_until_ms = NOW_MS;
    show(MAIN);
    expect("", JWT_NO_KEYS, "ci");
}
END_TEST

START_TEST(the_nearest_three_and_the_named_one_are_explained)
{
    add("far", 0, "repo=1 repo=2 ref=x env=y");
    add("foreign", 0, "repo=42 iss=j");
    add("two", 0, "repo=1 ref=x");
    add("short", 1, "repo=1");
    add("meant", 2, "repo=42 ref=x ref=y");
    show(MAIN);
#define NEAREST                                                                                    \
    "meant refuses the claim ref: it wants [\"x\",\"y\"], and the token has \"main\"; short "      \
    "refuses "                                                                                     \
    "the claim repo: it wants \"1\", and the token has 42; two refuses the claim repo: it wants "  \
    "\"1\", and the token has 42 (1 more claim differs)"
    expect_words("", NEAREST);
    expect_words("far", "far refuses the claim repo: it wants [\"1\",\"2\"], and the token has 42 "
                        "(2 more claims differ); " NEAREST);
    expect_words("x", "no caller named x takes OIDC tokens; " NEAREST);
}
END_TEST

static const char *const differences[][3] = {
    {"repo=42 aud=b", MAIN, "c refuses the claim aud: it wants \"b\", and the token has \"a\""},
    {"repo=1 aud=b", MAIN,
     "c refuses the claim aud: it wants \"b\", and the token has \"a\" (1 more claim differs)"},
    {"repo=1 iss=j", MAIN,
     "c refuses the claim iss: it wants \"j\", and the token has \"i\" (1 more claim differs)"},
    {"env=prod", MAIN, "c refuses the claim env: it wants \"prod\", and the token has none"},
    {"/k/ns=shop", "{\"k\": {\"ns\": \"sh\\u043ep\\n\"}}",
     "c refuses the claim /k/ns: it wants \"shop\", and the token has \"sh\\u043Ep\\n\""},
    {"email=a@b", "{\"email\": \"a@b\", \"email_verified\": false}",
     "c refuses the claim email_verified: the token has false"},
};

START_TEST(a_difference_shows_both_values)
{
    add("c", 0, differences[_i][0]);
    show(differences[_i][1]);
    expect_words("", differences[_i][2]);
}
END_TEST

START_TEST(an_implied_claim_keeps_a_caller_behind_those_that_match)
{
    add("mail", 0, "email=a@b");
    add("job", 1, "sub=job");
    show("{\"email\": \"a@b\", \"email_verified\": false}");
    expect("", JWT_GOOD, "job");
}
END_TEST

START_TEST(a_long_value_is_shortened_visibly)
{
    const int size = 158 + _i; /* and two quotes */
    char more[256], wanted[512];

    add("c", 0, "ref=x");
    (void)snprintf(more, sizeof(more), "{\"ref\": \"%0*d\"}", size, 0);
    (void)snprintf(wanted, sizeof(wanted),
                   "c refuses the claim ref: it wants \"x\", and the token has \"%0*d%s", size, 0,
                   _i == 0 ? "\"" : "...");
    show(more);
    expect_words("", wanted);
}
END_TEST

static const struct {
    const char *one, *other;
    bool overlap;
} pairs[] = {
    {"r=1", "r=1", true},
    {"r=1", "r=12", false},
    {"r=1", "rr=2", true},
    {"r=1 b=main", "r=1 b=fix", false},
    {"r=1 b=main", "r=1 b=ma*", true},
    {"r=1 b=main", "r=1 b=main*", true},
    {"r=1 b=main", "r=1 b=mb*", false},
    {"r=1 b=m*", "r=1 b=ma*", true},
    {"r=1 b=x*", "r=1 b=m*", false},
    {"r=1 r=2", "r=3 r=2", true},
    {"r=1 b=2", "r=2 b=2", false},
    {"r=1", "r=1 iss=j", false},
    {"r=1", "r=1 aud=b", false},
};

START_TEST(rules_overlap_unless_a_claim_keeps_them_apart)
{
    const struct oidc_rule *one = &add("a", 0, pairs[_i].one)->oidc,
                           *other = &add("b", 0, pairs[_i].other)->oidc;

    ck_assert(token_rules_overlap(one, other) == pairs[_i].overlap);
    ck_assert(token_rules_overlap(other, one) == pairs[_i].overlap);
}
END_TEST

UNIT_MAIN("token_match", nullptr, release, {
    tcase_add_test(tc, the_oldest_caller_keeps_its_tokens_unless_another_is_named);
    tcase_add_test(tc, callers_of_one_age_are_never_guessed_between);
    tcase_add_loop_test(tc, only_a_callers_own_keys_count_and_an_outage_changes_no_rights, 0,
                        N_ELEMENTS(proofs));
    tcase_add_test(tc, a_caller_without_a_rule_takes_no_token);
    tcase_add_test(tc, the_previous_rule_counts_during_its_overlap);
    tcase_add_test(tc, the_nearest_three_and_the_named_one_are_explained);
    tcase_add_loop_test(tc, a_difference_shows_both_values, 0, N_ELEMENTS(differences));
    tcase_add_test(tc, an_implied_claim_keeps_a_caller_behind_those_that_match);
    tcase_add_loop_test(tc, a_long_value_is_shortened_visibly, 0, 2);
    tcase_add_loop_test(tc, rules_overlap_unless_a_claim_keeps_them_apart, 0, N_ELEMENTS(pairs));
})
