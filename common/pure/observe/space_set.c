#include "common/pure/observe/space_set.h"

#include "common/pure/observe/entry.h"

static bool has_mark(const struct space_set *set, uint64_t mark)
{
    for (size_t i = 0; i < set->size / sizeof(mark); i++)
        if (mark_at(space_set_span(set), i) == mark)
            return true;
    return false;
}

static void add_mark(struct space_set *set, uint64_t mark)
{
    if (set->size == sizeof(set->marks) || has_mark(set, mark))
        return;
    mark_put(set->marks, set->size / sizeof(mark), mark);
    set->size += sizeof(mark);
}

struct space_set space_set_of(struct span marks)
{
    struct space_set set = {.size = 0};

    (void)space_set_unite(&set, marks);
    return set;
}

bool space_set_has(const struct space_set *set, struct span name)
{
    return set->size > 0 && has_mark(set, mark_of(name));
}

void space_set_add(struct space_set *set, struct span name)
{
    add_mark(set, mark_of(name));
}

bool space_set_unite(struct space_set *set, struct span marks)
{
    const size_t size_before = set->size;

    for (size_t i = 0; i < marks.size / sizeof(uint64_t); i++)
        add_mark(set, mark_at(marks, i));
    return set->size > size_before;
}

bool joint_spaces_eq(const struct joint_spaces *a, const struct joint_spaces *b)
{
    return span_eq(space_set_span(&a->all), space_set_span(&b->all)) &&
           span_eq(space_set_span(&a->founded), space_set_span(&b->founded));
}

bool joint_id_is_of_node(struct span id, struct span node)
{
    UNCLEARED struct entry_key prefix;

    entry_key_set(&prefix, span_of("node/", strlen("node/")));
    entry_key_add(&prefix, node);
    entry_key_byte(&prefix, '/');
    return span_begins_with(id, entry_key_span(&prefix));
}
