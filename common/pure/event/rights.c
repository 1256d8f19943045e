#include "common/pure/event/rights.h"

static bool is_half(struct span text)
{
    if (right_is_star(text))
        return true;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '_')
            return false;
    }
    return text.size > 0;
}

static bool is_valid(const struct right *right)
{
    return is_half(right->family) && is_half(right->verb) &&
           right->family.size + right->verb.size <= 2 * ID_BYTES_MAX;
}

static bool split(struct span name, struct right *ret_right)
{
    const uint8_t *slash = name.size > 0 ? memchr(name.data, '/', name.size) : nullptr;
    if (slash == nullptr)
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
    size_t size = blank != nullptr ? (size_t)(blank - at) : text.size - *cursor;
    *ret_name = span_of(at, size);
    *cursor += size + 1;
    return true;
}

bool rights_next(struct span text, size_t *cursor, struct right *ret_right)
{
    struct span name;

    while (next_name(text, cursor, &name))
        if (split(name, ret_right))
            return true;
    return false;
}

static bool half_covers(struct span whole, struct span part)
{
    if (right_is_star(whole))
        return true;
    return whole.size == part.size && whole.size > 0 && whole.data[0] == part.data[0] &&
           span_eq(whole, part);
}

static bool covers(const struct right *whole, const struct right *part)
{
    return half_covers(whole->family, part->family) && half_covers(whole->verb, part->verb);
}

bool rights_text_covers(struct span whole, struct span name)
{
    struct right part, right;

    if (!split(name, &part))
        return false;
    for (size_t cursor = 0; rights_next(whole, &cursor, &right);)
        if (covers(&right, &part))
            return true;
    return false;
}

/* Both are sorted, so the search for each right begins where the last one was found. */
bool rights_cover(const struct rights *whole, const struct rights *part)
{
    UNCLEARED struct right held[RIGHTS_BYTES_MAX / sizeof("a/b") + 1];
    struct right wanted;
    size_t n = 0, at = 0;

    for (size_t cursor = 0; rights_next(rights_text(whole), &cursor, &held[n]);)
        n++;
    for (size_t cursor = 0; rights_next(rights_text(part), &cursor, &wanted);) {
        size_t n_tried = 0;
        for (; n_tried < n && !covers(&held[at], &wanted); n_tried++)
            at = at + 1 < n ? at + 1 : 0;
        if (n_tried == n)
            return false;
    }
    return true;
}

struct rights rights_without_reading(const struct rights *rights)
{
    struct rights rest = {.types = rights->types};
    struct span name;

    for (size_t cursor = 0; next_name(rights_text(rights), &cursor, &name);) {
        if (span_is_text(name, RIGHT_TO_READ))
            continue;
        if (rest.size > 0)
            rest.text[rest.size++] = ' ';
        memcpy(rest.text + rest.size, name.data, name.size);
        rest.size += (uint32_t)name.size;
    }
    return rest;
}

static void add_types(struct event_set *types, const struct right *right)
{
#define HALF(name) {(const uint8_t *)#name, sizeof(#name) - 1}
#define RIGHT_OF(number, name, family, verb) [number] = {HALF(family), HALF(verb)},
    static const struct right names[EVENT_NONE] = {EVENTS(RIGHT_OF)};
#undef RIGHT_OF
#undef HALF

    if (right_is_star(right->family) && right_is_star(right->verb)) {
        *types = RIGHTS_ALL.types;
        return;
    }
    for (unsigned int i = 0; i < EVENT_NONE; i++) {
        const enum event_type type = event_right((enum event_type)i);
        if (covers(right, &names[type]) && event_info(type)->status != EVENT_DERIVED)
            event_set_add(types, (enum event_type)i);
    }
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

/* Leaves the types as they are. */
static bool add_name(struct rights *rights, const struct right *right)
{
    char name[2 * ID_BYTES_MAX + 1];

    if (!is_valid(right))
        return false;
    memcpy(name, right->family.data, right->family.size);
    name[right->family.size] = '/';
    memcpy(name + right->family.size + 1, right->verb.data, right->verb.size);
    return insert(rights, span_of(name, right->family.size + 1 + right->verb.size));
}

bool rights_add(struct rights *rights, struct span family, struct span verb)
{
    const struct right right = {family, verb};

    if (!add_name(rights, &right))
        return false;
    add_types(&rights->types, &right);
    return true;
}

/* The half that both allow; it is empty if they have nothing in common. */
static struct span common_half(struct span a, struct span b)
{
    if (half_covers(a, b))
        return b;
    return right_is_star(b) ? a : span_of(nullptr, 0);
}

static bool is_listed(const struct right *list, uint32_t n, const struct right *right)
{
    for (uint32_t i = 0; i < n; i++)
        if (span_eq(list[i].verb, right->verb) && span_eq(list[i].family, right->family))
            return true;
    return false;
}

bool rights_intersect(const struct rights *a, const struct rights *b, struct rights *ret_common)
{
    UNCLEARED struct right of_b[RIGHTS_BYTES_MAX / sizeof("a/b") + 1], found[EVENT_LIST_MAX];
    struct rights common = {0};
    struct right of_a;
    uint32_t n_b = 0, n = 0;

    for (size_t cursor = 0; rights_next(rights_text(b), &cursor, &of_b[n_b]);)
        n_b++;
    for (size_t cursor = 0; rights_next(rights_text(a), &cursor, &of_a);) {
        for (uint32_t i = 0; i < n_b; i++) {
            struct right both = {common_half(of_a.family, of_b[i].family), {nullptr, 0}};
            if (both.family.size > 0)
                both.verb = common_half(of_a.verb, of_b[i].verb);
            if (both.verb.size == 0 || is_listed(found, n, &both))
                continue;
            if (n == EVENT_LIST_MAX || !add_name(&common, &both))
                return false;
            found[n++] = both;
        }
    }
    for (size_t i = 0; i < N_ELEMENTS(common.types.words); i++)
        common.types.words[i] = a->types.words[i] & b->types.words[i];
    if (n > 0)
        *ret_common = common;
    return n > 0;
}

/* Sorts the names and drops repeats. Returns how many are left. */
static uint32_t sort_names(const struct event_list *texts, struct span ret_names[EVENT_LIST_MAX])
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < texts->n; i++) {
        uint32_t low = 0;
        for (uint32_t high = n; low < high;) {
            uint32_t middle = (low + high) / 2;
            if (compare(ret_names[middle], texts->items[i]) < 0)
                low = middle + 1;
            else
                high = middle;
        }
        if (low < n && span_eq(ret_names[low], texts->items[i]))
            continue;
        memmove(&ret_names[low + 1], &ret_names[low], (n++ - low) * sizeof(*ret_names));
        ret_names[low] = texts->items[i];
    }
    return n;
}

/* The text that rights_add would make, without the types. */
static bool join(const struct event_list *texts, struct rights *rights)
{
    UNCLEARED struct span names[EVENT_LIST_MAX];
    struct right right;

    for (uint32_t i = 0; i < texts->n; i++)
        if (!split(texts->items[i], &right) || !is_valid(&right))
            return false;
    for (uint32_t i = 0, n = sort_names(texts, names); i < n; i++) {
        if (rights->size + names[i].size + 1 > sizeof(rights->text))
            return false;
        if (i > 0)
            rights->text[rights->size++] = ' ';
        memcpy(rights->text + rights->size, names[i].data, names[i].size);
        rights->size += (uint32_t)names[i].size;
    }
    return true;
}

bool rights_are_valid(const struct event_list *texts)
{
    return join(texts, &(struct rights){0});
}

bool rights_parse(const struct event_list *texts, struct rights *ret_rights)
{
    struct rights rights = {0};
    struct right right;

    if (!join(texts, &rights))
        return false;
    for (size_t cursor = 0; rights_next(rights_text(&rights), &cursor, &right);)
        add_types(&rights.types, &right);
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
