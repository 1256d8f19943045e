#include "common/platform/keys/client_authorities.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <time.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

/* At least 112 bits, which rules out SHA-1, and RSA below 2,048 bits. */
constexpr int SECURITY_LEVEL = 2;

bool client_authorities_add(struct client_authorities *authorities, struct span certificate)
{
    const size_t at = authorities->n > 0 ? authorities->ends[authorities->n - 1] : 0;
    const struct client_name *name = &authorities->name;
    const uint8_t kind = (uint8_t)name->kind;
    const struct span parts[] = {span_of(&kind, 1), span_of(name->text, strlen(name->text) + 1),
                                 certificate};

    if (authorities->n == CLIENT_AUTHORITIES_MAX ||
        certificate.size > sizeof(authorities->bytes) - at)
        return false;
    memcpy(authorities->bytes + at, certificate.data, certificate.size);
    authorities->ids[authorities->n] =
        hash_tagged("apm2/gateway-authority/1", parts, N_ELEMENTS(parts));
    authorities->ends[authorities->n++] = at + certificate.size;
    return true;
}

struct span client_authorities_at(const struct client_authorities *authorities, uint32_t i)
{
    const size_t at = i > 0 ? authorities->ends[i - 1] : 0;

    return span_of(authorities->bytes + at, authorities->ends[i] - at);
}

bool client_authorities_have(const struct client_authorities *authorities, const struct hash *id)
{
    for (uint32_t i = 0; i < authorities->n; i++)
        if (hash_eq(&authorities->ids[i], id))
            return true;
    return false;
}

static X509 *parse(struct span certificate)
{
    return d2i_X509(nullptr, &certificate.data, (long)certificate.size);
}

static uint64_t first_end_ms(const X509_STORE_CTX *context)
{
    const STACK_OF(X509) *path = X509_STORE_CTX_get0_chain(context);
    uint64_t first_ms = UINT64_MAX;

    for (int i = 0; i < sk_X509_num(path); i++) {
        struct tm end;
        const uint64_t end_ms =
            ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(path, i)), &end) == 1
                ? 1000 * (uint64_t)timegm(&end)
                : 1;
        first_ms = end_ms < first_ms ? end_ms : first_ms;
    }
    return first_ms;
}

/* Returns one of X509_V_*. The authority need not be a root. */
static int verify(struct span authority, STACK_OF(X509) * shown, uint64_t now_ms,
                  uint64_t *ret_ends_ms)
{
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    X509 *trusted = parse(authority);
    int result = X509_V_ERR_UNSPECIFIED;

    MUST(store != nullptr && context != nullptr);
    if (trusted != nullptr && X509_STORE_add_cert(store, trusted) == 1 &&
        X509_STORE_CTX_init(context, store, sk_X509_value(shown, 0), shown) == 1 &&
        X509_STORE_CTX_set_purpose(context, X509_PURPOSE_SSL_CLIENT) == 1) {
        X509_STORE_CTX_set_flags(context, X509_V_FLAG_PARTIAL_CHAIN);
        X509_STORE_CTX_set_time(context, 0, (time_t)(now_ms / 1000));
        X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context), SECURITY_LEVEL);
        if (X509_verify_cert(context) == 1) {
            result = X509_V_OK;
            *ret_ends_ms = first_end_ms(context);
        } else if (X509_STORE_CTX_get_error(context) != X509_V_OK) {
            result = X509_STORE_CTX_get_error(context);
        }
    }
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    X509_free(trusted);
    return result;
}

static bool is_of_other_issuer(int result)
{
    return result == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
           result == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
           result == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN;
}

struct client_verdict client_authorities_verify(const struct client_authorities *authorities,
                                                const struct client_chain *chain, uint64_t now_ms)
{
    struct client_verdict verdict = {
        .flaw = "the caller's authority has not issued it, or an intermediate was not sent"};
    STACK_OF(X509) *shown = sk_X509_new_null();
    X509 *next;

    MUST(shown != nullptr);
    for (uint32_t i = 0; i < chain->n && (next = parse(chain->list[i])) != nullptr; i++)
        MUST(sk_X509_push(shown, next) > 0);
    for (uint32_t i = 0; i < authorities->n && sk_X509_num(shown) > 0 && verdict.flaw != nullptr;
         i++) {
        const int result =
            verify(client_authorities_at(authorities, i), shown, now_ms, &verdict.ends_ms);
        verdict.id = authorities->ids[i];
        verdict.is_issued |= !is_of_other_issuer(result);
        if (!is_of_other_issuer(result))
            verdict.flaw = result == X509_V_OK ? nullptr : X509_verify_cert_error_string(result);
    }
    sk_X509_pop_free(shown, X509_free);
    ERR_clear_error();
    return verdict;
}
