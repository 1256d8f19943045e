#include "common/pure/schema/approval_name.h"

#include "common/pure/base/hash.h"

struct hash approval_digest(const struct key *requester, struct span value)
{
    const struct span parts[] = {span_of(requester->b, sizeof(requester->b)), value};

    return hash_tagged("apm2/approval/1", parts, N_ELEMENTS(parts));
}

static struct hash_text hash_of_name(const char *salt, const struct hash *digest)
{
    const struct span parts[] = {span_of(salt, APPROVAL_SALT_DIGITS), hash_span(digest)};
    const struct hash hash = hash_tagged("apm2/approval-name/1", parts, N_ELEMENTS(parts));

    return hash_to_text(&hash);
}

void approval_name(const struct hash *digest, struct span seed,
                   char ret_name[APPROVAL_NAME_DIGITS + 1])
{
    const struct hash salt = hash_tagged("apm2/approval-salt/1", &seed, 1);

    memcpy(ret_name, hash_to_text(&salt).text, APPROVAL_SALT_DIGITS);
    ret_name[APPROVAL_SALT_DIGITS] = '-';
    memcpy(ret_name + APPROVAL_SALT_DIGITS + 1, hash_of_name(ret_name, digest).text,
           APPROVAL_HASH_DIGITS);
    ret_name[APPROVAL_NAME_DIGITS] = 0;
}

bool approval_name_has_form(struct span name)
{
    bool has_form = name.size >= APPROVAL_NAME_DIGITS;

    for (size_t i = 0; has_form && i < APPROVAL_NAME_DIGITS; i++) {
        const uint8_t c = name.data[name.size - APPROVAL_NAME_DIGITS + i];
        has_form =
            i == APPROVAL_SALT_DIGITS ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    }
    return has_form;
}

bool approval_name_is_bound(struct span name, const struct hash *digest)
{
    if (name.size < APPROVAL_NAME_DIGITS)
        return false;
    const char *salt = (const char *)name.data + name.size - APPROVAL_NAME_DIGITS;
    return salt[APPROVAL_SALT_DIGITS] == '-' &&
           memcmp(salt + APPROVAL_SALT_DIGITS + 1, hash_of_name(salt, digest).text,
                  APPROVAL_HASH_DIGITS) == 0;
}
