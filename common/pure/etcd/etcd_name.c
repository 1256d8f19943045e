#include "common/pure/etcd/etcd_name.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define LOW_ESCAPE '!'
#define HIGH_ESCAPE '~'
#define LEASES "#etcd/"
constexpr unsigned LEASE_DIGITS = 16;

/* Returns the length of the byte's text. */
static size_t escape(uint8_t byte, char ret_text[4])
{
    if (byte > LOW_ESCAPE && byte < HIGH_ESCAPE) {
        ret_text[0] = (char)byte;
        return 1;
    }
    ret_text[0] = byte <= LOW_ESCAPE ? LOW_ESCAPE : HIGH_ESCAPE;
    hex_encode(&byte, 1, ret_text + 1);
    return 3;
}

/* Writes as much of the name as fits, and returns whether that is all of it. */
static bool spell(const char *prefix, struct span key, struct etcd_name *name)
{
    size_t size = strlen(prefix);
    bool is_whole = true;

    MUST(size <= ETCD_NAME_MAX);
    memcpy(name->text, prefix, size);
    for (size_t i = 0; i < key.size && is_whole; i++) {
        char text[4];
        size_t n = escape(key.data[i], text);
        is_whole = n <= ETCD_NAME_MAX - size;
        n = is_whole ? n : ETCD_NAME_MAX - size;
        memcpy(name->text + size, text, n);
        size += n;
    }
    name->text[size] = 0;
    return is_whole;
}

bool etcd_name_of_key(const char *prefix, struct span key, struct etcd_name *ret_name)
{
    struct etcd_name name;

    if (!spell(prefix, key, &name))
        return false;
    *ret_name = name;
    return true;
}

/* Accepts only what `escape` writes. */
static bool unescape(const char *text, uint8_t *ret_byte)
{
    char again[4];
    uint8_t byte;

    if ((text[0] != LOW_ESCAPE && text[0] != HIGH_ESCAPE) || text[1] == 0 || text[2] == 0)
        return false;
    const char digits[] = {text[1], text[2], 0};
    if (!hex_decode(digits, 1, &byte) || escape(byte, again) != 3 || memcmp(again, text, 3) != 0)
        return false;
    *ret_byte = byte;
    return true;
}

size_t etcd_name_to_key(const char *prefix, const char *name, uint8_t ret_key[ETCD_NAME_MAX])
{
    size_t size = 0;

    MUST(strncmp(name, prefix, strlen(prefix)) == 0);
    for (const char *at = name + strlen(prefix); *at != 0 && size < ETCD_NAME_MAX; size++) {
        ret_key[size] = (uint8_t)*at;
        at += unescape(at, &ret_key[size]) ? 3 : 1;
    }
    return size;
}

/* ---- ranges ---- */

/* Replaces the text with the first name behind all that begin with it. */
static void step_over(struct etcd_name *name)
{
    size_t size = strlen(name->text);

    while (size > 0 && name->text[size - 1] == HIGH_ESCAPE)
        size--;
    if (size == 0) {
        *name = (struct etcd_name){ETCD_NAMES_END};
        return;
    }
    name->text[size - 1]++;
    name->text[size] = 0;
}

/* The first name that does not sort before the key's, which may itself be too long to exist. */
static void bound_of(const char *prefix, struct span key, struct etcd_name *bound)
{
    if (!spell(prefix, key, bound))
        step_over(bound);
}

struct etcd_range etcd_range_of(const char *prefix, struct span key, struct span end,
                                struct etcd_name room[2])
{
    if (end.size == 0)
        return (struct etcd_range){spell(prefix, key, &room[0]) ? ETCD_RANGE_ONE : ETCD_RANGE_EMPTY,
                                   room[0].text, ""};
    bound_of(prefix, key, &room[0]);
    if (end.size == 1 && end.data[0] == 0) {
        (void)spell(prefix, span_of(nullptr, 0), &room[1]);
        step_over(&room[1]);
    } else {
        bound_of(prefix, end, &room[1]);
    }
    return (struct etcd_range){strcmp(room[0].text, room[1].text) < 0 ? ETCD_RANGE_MANY
                                                                      : ETCD_RANGE_EMPTY,
                               room[0].text, room[1].text};
}

struct etcd_range etcd_range_below(const char *prefix, struct etcd_name room[2])
{
    return etcd_range_of(prefix, span_of(nullptr, 0), span_of("", 1), room);
}

bool etcd_range_has(const struct etcd_range *range, const char *name)
{
    if (range->kind == ETCD_RANGE_MANY)
        return strcmp(name, range->from) >= 0 && strcmp(name, range->to) < 0;
    return range->kind == ETCD_RANGE_ONE && strcmp(name, range->from) == 0;
}

bool etcd_range_eq(const struct etcd_range *a, const struct etcd_range *b)
{
    return a->kind == b->kind && (a->kind == ETCD_RANGE_EMPTY ||
                                  (strcmp(a->from, b->from) == 0 && strcmp(a->to, b->to) == 0));
}

struct etcd_name etcd_range_stem(const struct etcd_range *range)
{
    struct etcd_name stem;

    (void)snprintf(stem.text, sizeof(stem.text), "%s", range->from);
    for (size_t size = strlen(stem.text); size > 0; stem.text[--size] = 0) {
        struct etcd_name behind = stem;
        step_over(&behind);
        if (strcmp(range->to, behind.text) <= 0)
            break;
    }
    return stem;
}

/* ---- leases ---- */

bool etcd_name_of_leases(const char *prefix, struct etcd_name *ret_name)
{
    return strlen(prefix) + strlen(LEASES) + LEASE_DIGITS <= EVENT_RESOURCE_MAX &&
           spell(prefix, span_of(LEASES, strlen(LEASES)), ret_name);
}

bool etcd_name_of_lease(const char *prefix, int64_t id, struct etcd_name *ret_name)
{
    if (!etcd_name_of_leases(prefix, ret_name))
        return false;
    (void)snprintf(ret_name->text + strlen(ret_name->text), LEASE_DIGITS + 1, "%016" PRIx64,
                   (uint64_t)id);
    return true;
}

int64_t etcd_name_to_lease(const char *prefix, const char *resource)
{
    size_t size = resource != nullptr ? strlen(resource) : 0;
    uint8_t bytes[LEASE_DIGITS / 2];
    struct etcd_name again;

    if (size < LEASE_DIGITS || !hex_decode(resource + size - LEASE_DIGITS, sizeof(bytes), bytes))
        return 0;
    const uint64_t id = u64_of_bytes(bytes);
    if (!etcd_name_of_lease(prefix, (int64_t)id, &again) || strcmp(again.text, resource) != 0)
        return 0;
    return (int64_t)id;
}

/* ---- below any prefix ---- */

/* Whether the text stands in the name, with exactly `n_behind` bytes after it. */
static bool has_near_end(struct span name, const char *text, size_t n_behind)
{
    const size_t size = strlen(text);

    return name.size >= size + n_behind &&
           memcmp(name.data + name.size - n_behind - size, text, size) == 0;
}

bool etcd_name_is_of_lease(struct span resource)
{
    return has_near_end(resource, LEASES, LEASE_DIGITS);
}

bool etcd_name_is_of_compaction(struct span name)
{
    return has_near_end(name, ETCD_COMPACTED_NAME, 0);
}

bool etcd_name_is_of_stand_in(struct span name)
{
    return has_near_end(name, ETCD_STAND_IN_SUFFIX, 0);
}

/* A minus sign is allowed, because etcd's IDs are signed. */
static bool read_id(struct span text, size_t base, uint64_t *ret_id)
{
    static const char digits[] = "0123456789abcdef";
    const bool is_negative = text.size > 1 && text.data[0] == '-';
    uint64_t number = 0;

    for (size_t i = is_negative; i < text.size; i++) {
        const char *digit = memchr(digits, text.data[i], base);
        if (digit == nullptr || ckd_mul(&number, number, base) ||
            ckd_add(&number, number, digit - digits))
            return false;
    }
    *ret_id = is_negative ? -number : number;
    return text.size > 0;
}

static bool names_lease(struct span text, struct span lease)
{
    uint64_t id, named;

    return read_id(span_of(lease.data + lease.size - LEASE_DIGITS, LEASE_DIGITS), 16, &id) &&
           ((read_id(text, 16, &named) && named == id) ||
            (read_id(text, 10, &named) && named == id));
}

struct etcd_lock_name etcd_name_of_lock(struct span name, struct span lease)
{
    struct etcd_lock_name lock = {.holder = "etcd:"};
    const size_t n_label = strlen(lock.holder), n_max = sizeof(lock.holder) - 1 - n_label;
    size_t n = 0;

    if (!etcd_name_is_of_lease(lease))
        return lock;
    while (n <= n_max && n < name.size && name.data[name.size - 1 - n] != '/')
        n++;
    const struct span last = span_of(name.data + name.size - n, n);
    lock.is_key = n <= n_max && n < name.size && names_lease(last, lease);
    if (!lock.is_key || name.size - 1 - n > EVENT_RESOURCE_MAX)
        return lock;
    lock.resource = span_of(name.data, name.size - 1 - n);
    memcpy(lock.holder + n_label, last.data, n);
    return lock;
}
