/* Which caller a client's certificate selects, by "Credentials" in docs/reference/gateway.md. */
#include <openssl/x509v3.h>

#include "common/platform/os/clock.h"
#include "services/gateway/server/caller_lookup.h"
#include "tests/support/unit.h"

#define DAY_S 86400L
#define ID "spiffe://example.net/shop"

struct made {
    EVP_PKEY *pair;
    X509 *certificate;
    struct span der;
};

static struct made made[16], *root;
static size_t n_made;
static struct caller pool[4];
static struct callers callers;

/* Without an issuer, it signs itself. Without alternative names, it is an authority. */
static struct made *issue(const struct made *issuer, const char *name, const char *alternatives,
                          long lifetime_s)
{
    struct made *new = &made[n_made++];
    X509 *certificate = new->certificate = X509_new();
    X509_NAME *subject = X509_get_subject_name(certificate);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(
        nullptr, nullptr, alternatives != nullptr ? NID_subject_alt_name : NID_basic_constraints,
        alternatives != nullptr ? alternatives : "CA:TRUE");
    uint8_t *der = nullptr;

    new->pair = EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519");
    issuer = issuer != nullptr ? issuer : new;
    (void)X509_NAME_add_entry_by_txt(subject, "O", MBSTRING_UTF8, (const uint8_t *)"o", -1, -1, 0);
    for (; *name != 0; name += strspn(name, "+")) { /* a plus separates common names */
        const int size = (int)strcspn(name, "+");
        (void)X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, (const uint8_t *)name, size,
                                         -1, 0);
        name += size;
    }
    ck_assert(X509_set_version(certificate, 2) && X509_add_ext(certificate, extension, -1) &&
              X509_set_issuer_name(certificate, X509_get_subject_name(issuer->certificate)) &&
              X509_gmtime_adj(X509_getm_notBefore(certificate), -DAY_S) &&
              X509_gmtime_adj(X509_getm_notAfter(certificate), lifetime_s) &&
              X509_set_pubkey(certificate, new->pair) &&
              X509_sign(certificate, issuer->pair, nullptr));
    X509_EXTENSION_free(extension);
    const int size = i2d_X509(certificate, &der);
    new->der = span_of(der, (size_t)size);
    return new;
}

static struct caller *add(const struct made *authority, enum client_name_kind kind,
                          const char *name)
{
    struct caller *caller = callers.list[callers.n] = &pool[callers.n];

    callers.n++;
    caller->is_usable = caller->file.has_certificate = true;
    ck_assert_ptr_null(client_name_read(kind, name, &caller->file.authorities.name));
    ck_assert(client_authorities_add(&caller->file.authorities, authority->der));
    return caller;
}

static struct client_verdict verdict;

static struct caller *select_by(const struct made *own, const struct made *intermediate)
{
    struct client_chain chain = {1, {own->der}};

    if (intermediate != nullptr)
        chain.list[chain.n++] = intermediate->der;
    verdict = callers_judge_chain(&callers, &chain);
    if (verdict.flaw != nullptr)
        return nullptr;
    struct caller *caller =
        callers_find_credential(&callers, &(struct caller_credential){true, verdict.id});
    ck_assert_ptr_nonnull(caller);
    return caller;
}

#define REFUSED(own, words)                                                                        \
    ck_assert(select_by(own, nullptr) == nullptr && strstr(verdict.flaw, words) != nullptr)

static void set_up(void)
{
    root = issue(nullptr, "root", nullptr, 9 * DAY_S);
}

static const struct {
    bool matches;
    enum client_name_kind kind;
    const char *wanted, *name, *alternatives;
} names[] = {
    {true, CLIENT_COMMON_NAME, "app", "app", "DNS:x"},
    {false, CLIENT_COMMON_NAME, "app", "app2", "DNS:app"},
    {false, CLIENT_COMMON_NAME, "app", "app+app", "DNS:x"},
    {false, CLIENT_COMMON_NAME, "a:b", "", "URI:a:b"},
    {true, CLIENT_COMMON_NAME, ID, "", "URI:" ID},
    {false, CLIENT_COMMON_NAME, ID, "", "URI:" ID "2"},
    {true, CLIENT_URI, ID, "x", "DNS:x,URI:" ID},
    {false, CLIENT_URI, ID, ID, "DNS:" ID},
    {false, CLIENT_URI, ID, "", "URI:" ID "/more"},
    {false, CLIENT_URI, ID, "", "URI:spiffe://example.net/Shop"},
    {false, CLIENT_URI, ID, "", "URI:" ID ",URI:a:b"},
    {true, CLIENT_URI, "a:b", "", "URI:" ID ",URI:a:b"},
    {true, CLIENT_DNS_NAME, "Db.example.net", "", "DNS:dB.example.net,DNS:x"},
    {false, CLIENT_DNS_NAME, "db.example.net", "db.example.net", "DNS:*.example.net"},
};

START_TEST(a_certificate_needs_the_callers_name)
{
    const struct caller *caller = add(root, names[_i].kind, names[_i].wanted);

    ck_assert_ptr_eq(select_by(issue(root, names[_i].name, names[_i].alternatives, DAY_S), nullptr),
                     names[_i].matches ? caller : nullptr);
}
END_TEST

static bool is_name(enum client_name_kind kind, const char *start, size_t size)
{
    static char text[2100];
    static struct client_name name;

    memset(text, 'a', size);
    memcpy(text, start, strlen(start));
    text[size] = 0;
    return client_name_read(kind, text, &name) == nullptr;
}

START_TEST(a_name_is_whole_or_refused)
{
    static struct client_name name;

    ck_assert(is_name(CLIENT_COMMON_NAME, "A b", 256) && !is_name(CLIENT_COMMON_NAME, "", 257));
    ck_assert(!is_name(CLIENT_COMMON_NAME, "", 0) && !is_name(CLIENT_COMMON_NAME, "\xff", 2));
    ck_assert(is_name(CLIENT_URI, ID, 2048) && !is_name(CLIENT_URI, ID, 2049));
    ck_assert(!is_name(CLIENT_URI, "", 9) && !is_name(CLIENT_URI, ":", 9));
    ck_assert(!is_name(CLIENT_URI, "a:*", 9) && !is_name(CLIENT_DNS_NAME, "a*", 9));
    ck_assert(is_name(CLIENT_DNS_NAME, "", 253) && !is_name(CLIENT_DNS_NAME, "", 254));
    ck_assert(!is_name(CLIENT_DNS_NAME, ".", 9) && !is_name(CLIENT_DNS_NAME, "", 0));
    ck_assert(client_name_read(CLIENT_DNS_NAME, "Db", &name) == nullptr && name.text[0] == 'd');
    ck_assert(client_name_read(CLIENT_URI, "A:b", &name) == nullptr && name.text[0] == 'A');
}
END_TEST

START_TEST(the_chain_has_to_lead_to_the_authority)
{
    const struct made *middle = issue(root, "middle", nullptr, DAY_S);
    const struct made *deep = issue(middle, "app", "DNS:x", 2 * DAY_S);
    const struct made *stranger = issue(nullptr, "stranger", nullptr, DAY_S);

    ck_assert(!callers_use_certificates(&callers));
    struct caller *app = add(root, CLIENT_COMMON_NAME, "app");
    ck_assert(client_authorities_add(&app->file.authorities,
                                     issue(nullptr, "next", nullptr, DAY_S)->der));
    add(stranger, CLIENT_COMMON_NAME, "app")->is_usable = false;
    ck_assert(callers_use_certificates(&callers));
    ck_assert_ptr_eq(select_by(deep, middle), app);
    ck_assert_uint_le(verdict.ends_ms, clock_wall_ms() + 1000 * DAY_S);
    ck_assert_uint_gt(verdict.ends_ms, clock_wall_ms() + 900 * DAY_S);
    REFUSED(deep, "has not issued");
    const struct client_chain only_first = {1, {deep->der, middle->der}};
    ck_assert_ptr_nonnull(callers_judge_chain(&callers, &only_first).flaw);
    const struct client_chain junk = {1, {span_of_text("junk")}};
    ck_assert(!client_authorities_verify(&app->file.authorities, &junk, clock_wall_ms()).is_issued);
    REFUSED(issue(nullptr, "app", "DNS:x", DAY_S), "has not issued");
    const struct made *foreign = issue(stranger, "app", "DNS:x", DAY_S);
    ck_assert(select_by(foreign, stranger) == nullptr && strstr(verdict.flaw, "has not issued"));
    REFUSED(&(struct made){.der = span_of_text("junk")}, "neither");
    pool[1].is_usable = true;
    REFUSED(issue(root, "app", "DNS:x", -60), "expired");
    REFUSED(issue(stranger, "app", "DNS:x", -60), "expired");
    ck_assert_ptr_eq(select_by(deep, middle), app);
    ck_assert_ptr_eq(select_by(foreign, nullptr), &pool[1]);
    add(middle, CLIENT_COMMON_NAME, "app");
    ck_assert(select_by(deep, middle) == nullptr && strstr(verdict.flaw, "several") != nullptr);
}
END_TEST

START_TEST(an_earlier_kind_of_name_wins)
{
    const struct made *own = issue(root, "app", "DNS:x,URI:" ID, DAY_S);

    const struct caller *caller = add(root, CLIENT_DNS_NAME, "x");
    ck_assert_ptr_eq(select_by(own, nullptr), caller);
    caller = add(root, CLIENT_URI, ID);
    ck_assert_ptr_eq(select_by(own, nullptr), caller);
    caller = add(root, CLIENT_COMMON_NAME, "app");
    ck_assert_ptr_eq(select_by(own, nullptr), caller);
}
END_TEST

START_TEST(the_former_authority_counts_during_the_overlap)
{
    const struct made *own = issue(root, "app", "DNS:x", DAY_S);
    struct caller *app = add(root, CLIENT_COMMON_NAME, "app");

    app->file.previous_authorities = app->file.authorities;
    app->file.previous.is_certificate = true;
    app->file.authorities.n = 0;
    app->file.has_certificate = false;
    app->file.previous_until_ms = clock_wall_ms() + 1000 * DAY_S;
    ck_assert(select_by(own, nullptr) == app && callers_use_certificates(&callers));
    app->file.previous_until_ms = clock_wall_ms();
    REFUSED(own, "neither");
    app->file.previous.is_certificate = false;
    ck_assert(!callers_use_certificates(&callers));
    app->file.has_certificate = true;
    app->is_usable = false;
    ck_assert(!callers_use_certificates(&callers));
}
END_TEST

START_TEST(the_authorities_have_bounded_room)
{
    static struct client_authorities many, large;
    static uint8_t bytes[12288];

    for (int i = 0; i < 9; i++)
        ck_assert(client_authorities_add(&many, span_of(bytes, 1)) == (i < 8));
    ck_assert(client_authorities_add(&large, span_of(bytes, 12287)));
    ck_assert(!client_authorities_add(&large, span_of(bytes, 2)));
    ck_assert(client_authorities_add(&large, span_of(bytes, 1)));
    ck_assert_uint_eq(client_authorities_at(&large, 1).size, 1);
}
END_TEST

UNIT_MAIN("client_chains", set_up, nullptr, {
    tcase_add_loop_test(tc, a_certificate_needs_the_callers_name, 0, N_ELEMENTS(names));
    tcase_add_test(tc, a_name_is_whole_or_refused);
    tcase_add_test(tc, the_chain_has_to_lead_to_the_authority);
    tcase_add_test(tc, an_earlier_kind_of_name_wins);
    tcase_add_test(tc, the_former_authority_counts_during_the_overlap);
    tcase_add_test(tc, the_authorities_have_bounded_room);
})
