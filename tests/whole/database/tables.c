#include <endian.h>

#include "common/platform/os/mem.h"
#include "tests/whole/database/tables.h"

constexpr unsigned ARRAY_HEADER_BYTES = 20;

struct undo {
    struct undo *next;
    enum sql_table table;
    const struct tuple *key, *before;
};

#define KEY_SIZE(name, table, n_key, columns) n_key,
static const uint32_t key_sizes[] = {SQL_TABLES(KEY_SIZE)};

struct span cell_copy(struct span bytes)
{
    if (bytes.data == nullptr)
        return bytes;
    return span_of(memcpy(mem_new(1, bytes.size + 1), bytes.data, bytes.size), bytes.size);
}

struct span cell_of(uint64_t number)
{
    const uint64_t bytes = htobe64(number);

    return cell_copy(span_of(&bytes, sizeof(bytes)));
}

uint64_t cell_number(struct span cell)
{
    uint64_t bytes = 0;

    if (cell.size == sizeof(bytes))
        memcpy(&bytes, cell.data, sizeof(bytes));
    return be64toh(bytes);
}

int cells_cmp(const struct span *a, const struct span *b, uint32_t n)
{
    int order = 0;

    for (uint32_t i = 0; i < n && order == 0; i++) {
        order = memcmp(a[i].data, b[i].data, a[i].size < b[i].size ? a[i].size : b[i].size);
        if (order == 0)
            order = (a[i].size > b[i].size) - (a[i].size < b[i].size);
    }
    return order;
}

bool cell_next(struct span array, size_t *cursor, struct span *ret_element)
{
    const size_t at = ARRAY_HEADER_BYTES + *cursor;
    uint32_t size;

    if (at >= array.size)
        return false;
    memcpy(&size, array.data + at, sizeof(size));
    *ret_element =
        size == UINT32_MAX ? NULL_CELL : span_of(array.data + at + sizeof(size), be32toh(size));
    *cursor += sizeof(size) + ret_element->size;
    return true;
}

uint32_t tables_place(const struct tables *tables, enum sql_table table, const struct span *key)
{
    uint32_t low = 0, high = key != nullptr ? tables->of[table].n : 0;

    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        if (cells_cmp(tables->of[table].list[middle]->at, key, key_sizes[table]) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct tuple *tables_find(const struct tables *tables, enum sql_table table,
                                const struct span *key)
{
    const struct tuples *rows = &tables->of[table];
    const uint32_t at = tables_place(tables, table, key);

    return at < rows->n &&
                   (key == nullptr || cells_cmp(rows->list[at]->at, key, key_sizes[table]) == 0)
               ? rows->list[at]
               : nullptr;
}

struct tuples tables_range(const struct tables *tables, enum sql_table table, struct span feed,
                           uint64_t first, uint64_t last)
{
    const uint64_t low = htobe64(first), high = htobe64(last + 1);
    const uint32_t from = tables_place(tables, table, TUPLE(feed, span_of(&low, sizeof(low)))->at),
                   to = tables_place(tables, table, TUPLE(feed, span_of(&high, sizeof(high)))->at);

    return from < to ? (struct tuples){to - from, tables->of[table].list + from}
                     : (struct tuples){0};
}

/* With a `row` of NULL, it removes the one that has this key. */
static void set_row(struct tables *tables, enum sql_table table, const struct tuple *key,
                    const struct tuple *row)
{
    struct tuples *rows = &tables->of[table];
    const uint32_t at = tables_place(tables, table, key->at);
    const uint32_t from = at + (tables_find(tables, table, key->at) != nullptr),
                   to = at + (row != nullptr);

    rows->list =
        (const struct tuple **)mem_resize((void *)rows->list, (rows->n + 1) * sizeof(*rows->list));
    memmove((void *)&rows->list[to], (void *)&rows->list[from],
            (rows->n - from) * sizeof(*rows->list));
    rows->n += to - from;
    if (row != nullptr)
        rows->list[at] = row;
}

static void change(struct tables *tables, enum sql_table table, const struct tuple *key,
                   const struct tuple *row)
{
    struct undo *undo = mem_new(1, sizeof(*undo));

    *undo = (struct undo){tables->undo, table, key, tables_find(tables, table, key->at)};
    tables->undo = undo;
    tables->n_changes++;
    set_row(tables, table, key, row);
}

void tables_store(struct tables *tables, enum sql_table table, const struct tuple *row)
{
    struct tuple *copy = mem_new(1, sizeof(*copy));

    *copy = *row;
    change(tables, table, copy, copy);
}

void tables_delete(struct tables *tables, enum sql_table table, const struct tuple *row)
{
    change(tables, table, row, nullptr);
}

static void drop_undo(struct tables *tables)
{
    struct undo *undo = tables->undo;

    tables->undo = undo->next;
    free(undo);
}

void tables_keep(struct tables *tables)
{
    while (tables->undo != nullptr)
        drop_undo(tables);
}

struct undo *tables_join_undo(struct undo *newer, struct undo *older)
{
    struct undo **end = &newer;

    while (*end != nullptr)
        end = &(*end)->next;
    *end = older;
    return newer;
}

void tables_roll_back(struct tables *tables, const struct undo *savepoint)
{
    while (tables->undo != savepoint) {
        set_row(tables, tables->undo->table, tables->undo->key, tables->undo->before);
        drop_undo(tables);
    }
}

struct tables *tables_new(void)
{
    struct tables *tables = mem_new(1, sizeof(*tables));

    tables_store(tables, T_FENCE, TUPLE(cell_of(0), NULL_CELL));
    tables_store(tables, T_FEED_FENCE, TUPLE(cell_of(0), NULL_CELL));
    tables_store(tables, T_SAFETY, TUPLE(cell_of(0), span_of("", 0), span_of("", 0)));
    tables_keep(tables);
    return tables;
}

uint64_t tables_last(const struct tables *tables, enum sql_table table)
{
    const struct tuples *rows = &tables->of[table];

    return rows->n > 0 ? cell_number(rows->list[rows->n - 1]->at[0]) : 0;
}
