#include "common/pure/etcd/key_space.h"

#include "common/pure/base/must.h"

/* nullptr: it begins with none. */
static const char *find_prefix(const struct key_space *space, struct span text)
{
    for (uint32_t i = 0; i < space->n_prefixes; i++)
        if (span_begins_with(text, span_of_text(space->prefixes[i])))
            return space->prefixes[i];
    return nullptr;
}

/* The lowest one that the space does not cover yet, or nullptr. */
static const char *next_prefix(const struct key_space *space, const char *const prefixes[],
                               uint32_t n)
{
    const char *lowest = nullptr;

    for (uint32_t i = 0; i < n; i++)
        if (find_prefix(space, span_of_text(prefixes[i])) == nullptr &&
            (lowest == nullptr || strcmp(prefixes[i], lowest) < 0))
            lowest = prefixes[i];
    return lowest;
}

struct key_space key_space_of(const char *const prefixes[], uint32_t n, const char *lease_prefix)
{
    MUST(n >= 1 && n <= KEY_SPACE_PREFIXES_MAX);
    struct key_space space = {
        .first = prefixes[0], .lease_prefix = lease_prefix, .has_full_names = n > 1};

    for (const char *next; (next = next_prefix(&space, prefixes, n)) != nullptr;)
        space.prefixes[space.n_prefixes++] = next;
    return space;
}

struct key_form key_space_form_of_key(const struct key_space *space, struct span key)
{
    const char *own = space->has_full_names ? find_prefix(space, key) : nullptr;

    return (struct key_form){own != nullptr ? own : space->first, own != nullptr,
                             space->lease_prefix};
}

struct key_form key_space_form_of_name(const struct key_space *space, const char *name)
{
    const struct key_form form = key_space_form_of_key(space, span_of_text(name));

    MUST(span_begins_with(span_of_text(name), span_of_text(form.prefix)));
    return form;
}

/* The key is of this form. */
static struct span without_prefix(struct key_form form, struct span key)
{
    const size_t size = form.has_prefix ? strlen(form.prefix) : 0;

    return size > 0 ? span_of(key.data + size, key.size - size) : key;
}

bool key_space_name(const struct key_space *space, struct span key, struct etcd_name *ret_name)
{
    const struct key_form form = key_space_form_of_key(space, key);

    return etcd_name_of_key(form.prefix, without_prefix(form, key), ret_name);
}

/* ---- ranges ---- */

static struct span lowest_key(void)
{
    return span_of("", 1);
}

/* As a range's end, the lowest key stands for "no end". */
static bool is_open(struct span end)
{
    return span_eq(end, lowest_key());
}

/* Is it the end that a client sends for all keys with this prefix? No prefix has the byte 0xff. */
static bool is_end_of(const char *prefix, struct span end)
{
    const size_t size = strlen(prefix);

    return size > 0 && end.size == size && memcmp(end.data, prefix, size - 1) == 0 &&
           end.data[size - 1] == (uint8_t)prefix[size - 1] + 1;
}

bool key_space_holds(const struct key_space *space, struct span key, struct span end)
{
    const struct key_form form = key_space_form_of_key(space, key);

    if (!space->has_full_names || end.size == 0 || (!is_open(end) && span_cmp(end, key) <= 0))
        return true;
    if (form.has_prefix)
        return span_begins_with(end, span_of_text(form.prefix)) || is_end_of(form.prefix, end);
    for (uint32_t i = 0; i < space->n_prefixes; i++) {
        const struct span prefix = span_of_text(space->prefixes[i]);
        if (span_cmp(key, prefix) < 0 && (is_open(end) || span_cmp(prefix, end) < 0))
            return false;
    }
    return true;
}

/* The compacted revision lies between such a prefix and its lowest key, and no range may have it.
 */
bool key_space_is_bare_prefix(const struct key_space *space, struct span key)
{
    const struct key_form form = key_space_form_of_key(space, key);

    return form.has_prefix && key.size > 0 && key.size == strlen(form.prefix) &&
           (key.data[key.size - 1] == '/' || strcmp(form.prefix, space->first) == 0);
}

static struct etcd_range empty_range(const char *prefix, struct etcd_name room[2])
{
    return etcd_range_of(prefix, span_of_text("a"), span_of_text("a"), room);
}

struct etcd_range key_space_range(const struct key_space *space, struct span key, struct span end,
                                  struct etcd_name room[2])
{
    const struct key_form form = key_space_form_of_key(space, key);
    const bool is_bare = key_space_is_bare_prefix(space, key);

    if (!key_space_holds(space, key, end) || (is_bare && end.size == 0))
        return empty_range(form.prefix, room);
    const struct span from = is_bare ? lowest_key() : without_prefix(form, key);
    if (!form.has_prefix || end.size == 0)
        return etcd_range_of(form.prefix, from, end, room);
    if (is_open(end) || is_end_of(form.prefix, end))
        return etcd_range_of(form.prefix, from, lowest_key(), room);
    if (span_cmp(end, key) <= 0)
        return empty_range(form.prefix, room);
    const struct span to = without_prefix(form, end);
    if (!is_open(to))
        return etcd_range_of(form.prefix, from, to, room);
    /* Only the prefix itself sorts before its lowest key. */
    return is_bare ? empty_range(form.prefix, room)
                   : etcd_range_of(form.prefix, from, span_of(nullptr, 0), room);
}
