#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "tests/whole/database/sql.h"

const struct tuple sql_nulls = {.n = CELLS_MAX};

static const struct sql_statement *find_in(const struct sql_statement *row, const char *text)
{
    for (; row->part != nullptr; row++)
        if (row->part[0] == '^' ? strncmp(text, row->part + 1, strlen(row->part) - 1) == 0
                                : strstr(text, row->part) != nullptr)
            return row;
    return nullptr;
}

const struct sql_statement *sql_find(const char *text)
{
    if (strstr(text, " feed") != nullptr || strstr(text, "'feed") != nullptr ||
        strstr(text, "'apm2-anti-entropy'") != nullptr) {
        const struct sql_statement *found = find_in(sql_merged, text);
        return found != nullptr ? found : find_in(sql_feeds, text);
    }
    return find_in(strncmp(text, "SELECT", strlen("SELECT")) == 0 ? sql_reads : sql_writes, text);
}

struct sql_result sql_run(struct tables *tables, const struct sql_statement *statement,
                          const struct tuple *params)
{
    struct sql_call call = {.tables = tables, .statement = statement};

    memcpy(&call.p[1], params->at, sizeof(params->at));
    if ((statement->traits & SQL_FENCED) == 0 ||
        sql_number(&call, 1) ==
            tables_last(tables, statement->table >= T_FEED_FENCE ? T_FEED_FENCE : T_FENCE))
        statement->run(&call);
    return call.result;
}

void sql_emit(struct sql_call *call, const struct tuple *row)
{
    struct sql_result *result = &call->result;

    if ((result->n_rows & (result->n_rows - 1)) == 0)
        result->rows = mem_resize(result->rows, (2 * result->n_rows + 1) * sizeof(*row));
    result->rows[result->n_rows++] = *row;
    result->n_changed++;
}

bool sql_emit_on_page(struct sql_call *call, const struct tuple *row)
{
    sql_emit(call, row);
    call->page_bytes += row->at[1].size;
    return call->result.n_rows < 512 && call->page_bytes < 262144;
}

static int by_first_cell(const void *a, const void *b)
{
    return cells_cmp(((const struct tuple *)a)->at, ((const struct tuple *)b)->at, 1);
}

void sql_keep_distinct(struct sql_call *call, uint64_t limit)
{
    struct tuple *rows = call->result.rows;
    uint32_t n = 0;

    if (rows == nullptr)
        return;
    qsort(rows, call->result.n_rows, sizeof(*rows), by_first_cell);
    for (uint32_t i = 0; i < call->result.n_rows && n < limit; i++)
        if (n == 0 || by_first_cell(&rows[n - 1], &rows[i]) != 0)
            rows[n++] = rows[i];
    call->result.n_changed = call->result.n_rows = n;
}

static int by_last_cell_descending(const void *left, const void *right)
{
    const struct tuple *a = left, *b = right;
    const int order = cells_cmp(&b->at[b->n - 1], &a->at[a->n - 1], 1);

    return order != 0 ? order : by_first_cell(left, right);
}

void sql_keep_highest(struct sql_call *call, uint64_t limit)
{
    struct tuple *rows = call->result.rows;
    uint32_t n = 0;

    if (rows == nullptr)
        return;
    qsort(rows, call->result.n_rows, sizeof(*rows), by_last_cell_descending);
    while (n < call->result.n_rows && n < limit)
        rows[n++].n--;
    call->result.n_changed = call->result.n_rows = n;
}

void sql_put(struct sql_call *call, const struct tuple *row)
{
    tables_store(call->tables, call->statement->table, row);
    call->result.n_changed++;
}

void sql_delete(struct sql_call *call, const struct tuple *row)
{
    tables_delete(call->tables, call->statement->table, row);
    call->result.n_changed++;
}

const struct tuple *sql_set(struct sql_call *call, enum sql_table table, const struct tuple *row,
                            uint32_t column, struct span cell)
{
    struct tuple changed = *row;

    changed.at[column] = cell;
    tables_store(call->tables, table, &changed);
    return tables_find(call->tables, table, changed.at);
}

const struct span *sql_join(const struct sql_call *call, enum sql_table table,
                            const struct span *key)
{
    const struct tuple *row = tables_find(call->tables, table, key);

    return (row != nullptr ? row : &sql_nulls)->at;
}

enum sql_table sql_fence_of(const struct sql_call *call)
{
    return span_eq(call->p[1], TEXT_CELL("apm2-anti-entropy")) ? T_FEED_FENCE : T_FENCE;
}

bool sql_is_on_chain(const struct tables *tables, const struct tuple *state)
{
    const struct tuple *row =
        state != nullptr ? tables_find(tables, T_COMMITTED, &state->at[S_HEIGHT]) : nullptr;

    return row != nullptr && span_eq(row->at[C_BLOCK], state->at[S_BLOCK]);
}

static void write_cell(FILE *file, struct span cell)
{
    const size_t size = cell.data != nullptr ? cell.size : SIZE_MAX;

    MUST(fwrite(&size, sizeof(size), 1, file) == 1);
    MUST(cell.data == nullptr || fwrite(cell.data, 1, size, file) == size);
}

static struct span read_cell(FILE *file)
{
    size_t size;

    MUST(fread(&size, sizeof(size), 1, file) == 1);
    if (size == SIZE_MAX)
        return NULL_CELL;
    uint8_t *bytes = mem_new(1, size + 1);
    MUST(fread(bytes, 1, size, file) == size);
    return span_of(bytes, size);
}

void sql_record(FILE *file, const char *text, const struct tuple *params)
{
    const uint32_t n = params != nullptr ? params->n : 0;

    MUST(fwrite(&n, sizeof(n), 1, file) == 1);
    for (uint32_t i = 0; i < n; i++)
        write_cell(file, params->at[i]);
    write_cell(file, span_of(text, strlen(text)));
}

const char *sql_read_record(FILE *file, struct tuple *ret_params)
{
    if (fread(&ret_params->n, sizeof(ret_params->n), 1, file) != 1)
        return nullptr;
    MUST(ret_params->n <= CELLS_MAX);
    for (uint32_t i = 0; i < ret_params->n; i++)
        ret_params->at[i] = read_cell(file);
    return (const char *)read_cell(file).data;
}
