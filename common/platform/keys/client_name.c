#include "common/platform/keys/client_name.h"

#include <ctype.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <strings.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/utf8.h"

constexpr unsigned COMMON_NAME_BYTES_MAX = 256; /* 64 characters of UTF-8 */
constexpr unsigned DNS_NAME_BYTES_MAX = 253;
#define SPIFFE_SCHEME "spiffe://"
#define LETTERS_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

struct client_names {
    uint8_t *common_name; /* nullptr unless the subject has exactly one */
    size_t common_name_size;
    GENERAL_NAMES *alternatives; /* may be nullptr */
};

const char *client_name_field(enum client_name_kind kind)
{
    static const char *const fields[CLIENT_NAME_KINDS] = {"common_name", "uri", "dns_name"};

    return fields[kind];
}

const char *client_name_label(enum client_name_kind kind)
{
    static const char *const labels[CLIENT_NAME_KINDS] = {"common name", "URI", "DNS name"};

    return labels[kind];
}

/* ---- a caller's name ---- */

static bool consists_of(const char *text, const char *characters, size_t size_max)
{
    const size_t size = strspn(text, characters);

    return text[size] == 0 && size > 0 && size <= size_max;
}

static const char *find_flaw(enum client_name_kind kind, const char *text)
{
    const struct span bytes = span_of_text(text);

    if (kind == CLIENT_DNS_NAME)
        return consists_of(text, LETTERS_AND_DIGITS "-_.", DNS_NAME_BYTES_MAX) && text[0] != '.'
                   ? nullptr
                   : "give one whole name of at most 253 bytes, without a star";
    if (kind == CLIENT_URI)
        return consists_of(text, LETTERS_AND_DIGITS "-._~:/?#[]@!$&'()+,;=%",
                           CLIENT_NAME_BYTES - 1) &&
                       isalpha((uint8_t)text[0]) && strchr(text, ':') != nullptr
                   ? nullptr
                   : "give one whole URI of at most 2,048 bytes, without a star, as in "
                     "spiffe://example.net/shop";
    return bytes.size > 0 && bytes.size <= COMMON_NAME_BYTES_MAX && utf8_is_valid(bytes)
               ? nullptr
               : "give 1 to 256 bytes of UTF-8";
}

const char *client_name_read(enum client_name_kind kind, const char *text,
                             struct client_name *ret_name)
{
    const char *flaw = find_flaw(kind, text);

    if (flaw != nullptr)
        return flaw;
    *ret_name = (struct client_name){.kind = kind};
    for (size_t i = 0; text[i] != 0; i++)
        ret_name->text[i] = (char)(kind == CLIENT_DNS_NAME ? tolower((uint8_t)text[i]) : text[i]);
    return nullptr;
}

/* ---- a certificate's names ---- */

static void read_common_name(const X509_NAME *subject, struct client_names *names)
{
    const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);

    if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0)
        return;
    const int size = ASN1_STRING_to_UTF8(
        &names->common_name, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    names->common_name_size = names->common_name != nullptr ? (size_t)size : 0;
}

struct client_names *client_names_new(struct span certificate)
{
    struct client_names *names = mem_new(1, sizeof(*names));
    X509 *parsed = d2i_X509(nullptr, &certificate.data, (long)certificate.size);

    if (parsed != nullptr) {
        read_common_name(X509_get_subject_name(parsed), names);
        names->alternatives = X509_get_ext_d2i(parsed, NID_subject_alt_name, nullptr, nullptr);
    }
    X509_free(parsed);
    ERR_clear_error();
    return names;
}

void client_names_free(struct client_names **names)
{
    OPENSSL_free((*names)->common_name);
    GENERAL_NAMES_free((*names)->alternatives);
    free(*names);
    *names = nullptr;
}

static bool is_spiffe_id(const char *text)
{
    return strncmp(text, SPIFFE_SCHEME, strlen(SPIFFE_SCHEME)) == 0;
}

/* A certificate with a SPIFFE id may have no second URI (X509-SVID, 2). Stars mean nothing. */
static bool has_alternative(const struct client_names *names, int type, const char *text)
{
    const size_t size = strlen(text);
    uint32_t n_of_type = 0;
    bool is_there = false;

    for (int i = 0; i < sk_GENERAL_NAME_num(names->alternatives); i++) {
        const GENERAL_NAME *one = sk_GENERAL_NAME_value(names->alternatives, i);
        if (one->type != type)
            continue;
        const char *shown = (const char *)ASN1_STRING_get0_data(one->d.ia5);
        n_of_type++;
        if ((size_t)ASN1_STRING_length(one->d.ia5) == size &&
            (type == GEN_DNS ? strncasecmp : strncmp)(shown, text, size) == 0)
            is_there = true;
    }
    return is_there && (n_of_type == 1 || !is_spiffe_id(text));
}

/* A SPIFFE id is the name of its certificate, so it is also accepted in place of a common name. */
bool client_names_have(const struct client_names *names, const struct client_name *name)
{
    if (name->kind != CLIENT_COMMON_NAME)
        return has_alternative(names, name->kind == CLIENT_URI ? GEN_URI : GEN_DNS, name->text);
    return span_eq(span_of(names->common_name, names->common_name_size),
                   span_of_text(name->text)) ||
           (is_spiffe_id(name->text) && has_alternative(names, GEN_URI, name->text));
}
