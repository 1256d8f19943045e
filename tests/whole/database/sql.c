#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "tests/whole/database/sql.h"

static const struct sql_statement *find_in(const struct sql_statement *row, const char *text)
{
    for (; row->part != NULL; row++)
        if (row->part[0] == '^' ? strncmp(text, row->part + 1, strlen(row->part) - 1) == 0
                                : strstr(text, row->part) != NULL)
            return row;
    return NULL;
}

const struct sql_statement *sql_find(const char *text)
{
    return find_in(strncmp(text, "SELECT", strlen("SELECT")) == 0 ? sql_reads : sql_writes, text);
}

struct sql_result sql_run(struct tables *tables, const struct sql_statement *statement,
                          const struct tuple *params)
{
    struct sql_call call = {.tables = tables, .statement = statement};

    memcpy(&call.p[1], params->at, sizeof(params->at));
    if ((statement->traits & SQL_FENCED) == 0 ||
        sql_number(&call, 1) == tables_last(tables, T_FENCE))
        statement->run(&call);
    return call.result;
}

void sql_emit(struct sql_call *call, const struct tuple *row)
{
    struct sql_result *result = &call->result;

    result->rows = mem_resize(result->rows, (result->n_rows + 1) * sizeof(*row));
    result->rows[result->n_rows++] = *row;
    result->n_changed++;
}

bool sql_is_on_chain(const struct tables *tables, const struct tuple *state)
{
    const struct tuple *row =
        state != NULL ? tables_find(tables, T_COMMITTED, &state->at[S_HEIGHT]) : NULL;

    return row != NULL && span_eq(row->at[C_BLOCK], state->at[S_BLOCK]);
}

static void write_cell(FILE *file, struct span cell)
{
    const size_t size = cell.data != NULL ? cell.size : SIZE_MAX;

    MUST(fwrite(&size, sizeof(size), 1, file) == 1);
    MUST(cell.data == NULL || fwrite(cell.data, 1, size, file) == size);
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
    const uint32_t n = params != NULL ? params->n : 0;

    MUST(fwrite(&n, sizeof(n), 1, file) == 1);
    for (uint32_t i = 0; i < n; i++)
        write_cell(file, params->at[i]);
    write_cell(file, span_of(text, strlen(text)));
}

const char *sql_read_record(FILE *file, struct tuple *ret_params)
{
    if (fread(&ret_params->n, sizeof(ret_params->n), 1, file) != 1)
        return NULL;
    MUST(ret_params->n <= CELLS_MAX);
    for (uint32_t i = 0; i < ret_params->n; i++)
        ret_params->at[i] = read_cell(file);
    return (const char *)read_cell(file).data;
}
