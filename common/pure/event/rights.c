#include "common/pure/event/rights.h"

/* One name, halved at its slash. */
struct right {
    struct span family, verb;
};

static bool is_star(struct span text)
{
    return text.size == 1 && text.data[0] == '*';
}

static bool is_half(struct span text)
{
    if (is_star(text))
        return true;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '_')
            return false;
    }
    return text.size > 0;
}

static bool split(struct span name, struct right *ret_right)
{
    const uint8_t *slash = name.size > 0 ? memchr(name.data, '/', name.size) : NULL;
    if (slash == NULL)
        return false;

    size_t size = (size_t)(slash - name.data);
    *ret_right = (struct right){span_of(name.data, size), span_of(slash + 1, name.size - size - 1)};
    return true;
}

/* The name that begins at *cursor, which moves behind it. False after the last. */
static bool next_name(struct span text, size_t *cursor, struct span *ret_name)
{
    if (*cursor >= text.size)
        return false;

    const uint8_t *at = text.data + *cursor;
    const uint8_t *blank = memchr(at, ' ', text.size - *cursor);
    size_t size = blank != NULL ? (size_t)(blank - at) : text.size - *cursor;
    *ret_name = span_of(at, size);
    *cursor += size + 1;
    return true;
}

static bool half_covers(struct span whole, struct span part)
{
    return is_star(whole) || span_eq(whole, part);
}

bool rights_text_covers(struct span whole, struct span name)
{
    struct right part, right;
    struct span at;
    size_t cursor = 0;

    if (!split(name, &part))
        return false;
    while (next_name(whole, &cursor, &at)) {
        if (split(at, &right) && half_covers(right.family, part.family) &&
            half_covers(right.verb, part.verb))
            return true;
    }
    return false;
}

bool rights_cover(const struct rights *whole, const struct rights *part)
{
    struct span name;
    size_t cursor = 0;

    while (next_name(rights_text(part), &cursor, &name)) {
        if (!rights_text_covers(rights_text(whole), name))
            return false;
    }
    return true;
}

static uint64_t types_of(const struct right *right)
{
    uint64_t bits = 0;

    if (is_star(right->family) && is_star(right->verb))
        return UINT64_MAX;
    for (unsigned int i = 0; i < EVENT_NONE; i++) {
        const struct event_info *info = event_info(event_right((enum event_type)i));
        bool is_named = half_covers(right->family, span_of(info->family, strlen(info->family))) &&
                        half_covers(right->verb, span_of(info->verb, strlen(info->verb)));
        if (is_named && info->status != EVENT_DERIVED)
            bits |= UINT64_C(1) << i;
    }
    return bits;
}

static int compare(struct span a, struct span b)
{
    int order = memcmp(a.data, b.data, a.size < b.size ? a.size : b.size);

    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/* Puts the name in its place. False: no room. */
static bool insert(struct rights *rights, struct span name)
{
    struct span other;
    size_t cursor = 0, at = 0;

    while (next_name(rights_text(rights), &cursor, &other)) {
        int order = compare(name, other);
        if (order == 0)
            return true;
        if (order < 0)
            break;
        at = cursor;
    }
    if (rights->size + name.size + 1 > sizeof(rights->text))
        return false;
    if (at > rights->size) { /* behind the last */
        rights->text[rights->size] = ' ';
        memcpy(rights->text + at, name.data, name.size);
    } else {
        memmove(rights->text + at + name.size + 1, rights->text + at, rights->size - at);
        memcpy(rights->text + at, name.data, name.size);
        if (rights->size > 0)
            rights->text[at + name.size] = ' ';
    }
    rights->size += (uint32_t)name.size + (rights->size > 0);
    return true;
}

bool rights_add(struct rights *rights, struct span family, struct span verb)
{
    const struct right right = {family, verb};
    char name[2 * ID_BYTES_MAX + 1];

    if (!is_half(family) || !is_half(verb) || family.size + verb.size >= sizeof(name))
        return false;
    memcpy(name, family.data, family.size);
    name[family.size] = '/';
    memcpy(name + family.size + 1, verb.data, verb.size);
    if (!insert(rights, span_of(name, family.size + 1 + verb.size)))
        return false;
    rights->types |= types_of(&right);
    return true;
}

bool rights_parse(const struct event_list *texts, struct rights *ret_rights)
{
    struct rights rights = {0};

    for (uint32_t i = 0; i < texts->n; i++) {
        struct right right;
        if (!split(texts->items[i], &right) || !rights_add(&rights, right.family, right.verb))
            return false;
    }
    *ret_rights = rights;
    return true;
}

bool rights_from_text(struct span text, struct rights *ret_rights)
{
    struct rights rights = {0};
    struct span name;
    struct right right;

    if (text.size > sizeof(rights.text))
        return false;
    for (size_t cursor = 0; next_name(text, &cursor, &name);)
        if (!split(name, &right) || !rights_add(&rights, right.family, right.verb))
            return false;
    if (!span_eq(rights_text(&rights), text))
        return false;
    *ret_rights = rights;
    return true;
}
