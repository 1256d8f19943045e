/*
 * contract RECORDING - the simulated database and PostgreSQL give the same results.
 *
 * It runs the statements that nodes have sent (`whole --record`) against both, and compares the
 * answers and the tables. Some are also repeated, and tried with each parameter slightly changed.
 */
#include <libpq-fe.h>

#include "common/platform/db/migrate.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "tests/support/pg.h"
#include "tests/whole/database/sql.h"

constexpr unsigned STATEMENTS_MAX = 128;
/* Of each statement, the first uses get variants, and then one in so many. */
constexpr unsigned VARIED_FIRST = 5;
constexpr unsigned VARIED_ONE_IN = 100;

static struct pg instance;
static PGconn *conn;
static struct tables *tables;
static uint32_t n_uses[4][STATEMENTS_MAX], n_compared;
static const struct sql_statement *const lists[] = {sql_reads, sql_writes, sql_feeds, sql_merged};

[[noreturn]] static void fail_at(const char *what, const char *text)
{
    printf("FAILED: %s: %s\n%s0 passed, 1 failed\n", what, text, PQerrorMessage(conn));
    pg_destroy(&instance);
    exit(EXIT_FAILURE);
}

static void command(const char *text)
{
    PGresult *result = PQexec(conn, text);

    if (PQresultStatus(result) != PGRES_COMMAND_OK)
        fail_at("PostgreSQL refuses", text);
    PQclear(result);
}

static PGresult *ask(const char *text, const struct tuple *params)
{
    const char *values[CELLS_MAX] = {nullptr};
    int lengths[CELLS_MAX] = {0}, formats[CELLS_MAX] = {0};

    for (uint32_t i = 0; i < params->n; i++) {
        values[i] = (const char *)params->at[i].data;
        lengths[i] = (int)params->at[i].size;
        formats[i] = 1;
    }
    return PQexecParams(conn, text, (int)params->n, nullptr, values, lengths, formats, 1);
}

static bool is_same_cell(struct span ours, struct span theirs, unsigned traits)
{
    const uint64_t a = cell_number(ours), b = cell_number(theirs);

    if (ours.size != sizeof(a) || theirs.size != sizeof(b))
        return span_eq(ours, theirs);
    if ((traits & SQL_ESTIMATES) != 0)
        return (a > b ? a - b : b - a) <= 1 + b / 50;
    return a == b || (traits & SQL_FILES) != 0;
}

static bool is_same_row(const struct tuple *ours, const PGresult *theirs, int row, unsigned traits)
{
    bool is_same = (int)ours->n == PQnfields(theirs);

    /* A sum of estimates may reach its limit one block sooner or later. */
    if ((traits & SQL_ESTIMATES) != 0 && ours->n == 2) {
        const struct span height =
            span_of(PQgetvalue(theirs, row, 0), (size_t)PQgetlength(theirs, row, 0));
        if (!span_eq(ours->at[0], height))
            return cell_number(ours->at[0]) + 1 - cell_number(height) <= 2;
    }
    for (int i = 0; is_same && i < (int)ours->n; i++)
        is_same =
            (ours->at[i].data == nullptr) == (PQgetisnull(theirs, row, i) != 0) &&
            is_same_cell(ours->at[i],
                         span_of(PQgetvalue(theirs, row, i), (size_t)PQgetlength(theirs, row, i)),
                         i == 0 ? traits & ~(unsigned)SQL_ESTIMATES : traits);
    return is_same;
}

static bool has_row(const struct tuple *ours, const PGresult *theirs, int row, unsigned traits)
{
    for (int i = 0; (traits & SQL_TIES) != 0 && i < PQntuples(theirs); i++)
        if (is_same_row(ours, theirs, i, traits))
            return true;
    return is_same_row(ours, theirs, row, traits);
}

static void compare_tables(const char *after)
{
#define WHOLE_TABLE(name, table, n_key, columns)                                                   \
    n_key > 1 ? "SELECT " columns " FROM " table " ORDER BY 1, 2"                                  \
              : "SELECT " columns " FROM " table " ORDER BY 1",
    static const char *const queries[] = {SQL_TABLES(WHOLE_TABLE)};

    for (enum sql_table table = 0; table < T_END; table++) {
        const struct tuples *ours = &tables->of[table];
        PGresult *theirs = ask(queries[table], &(struct tuple){.n = 0});
        bool is_same =
            PQresultStatus(theirs) == PGRES_TUPLES_OK && (int)ours->n == PQntuples(theirs);
        for (uint32_t i = 0; is_same && i < ours->n; i++)
            is_same = is_same_row(ours->list[i], theirs, (int)i, 0);
        if (!is_same)
            fail_at(mem_printf("\"%s\" differs after", queries[table]), after);
        PQclear(theirs);
    }
}

/* Returns whether it has succeeded in both. */
static bool compare_answers(const char *text, const struct tuple *params)
{
    const struct sql_statement *statement = sql_find(text);
    const struct sql_result ours = sql_run(tables, statement, params);
    PGresult *theirs = ask(text, params);
    const char *error = PQresultErrorField(theirs, PG_DIAG_SQLSTATE);

    n_compared++;
    if (strcmp(error != nullptr ? error : "", ours.error != nullptr ? ours.error : "") != 0)
        fail_at("another error", text);
    if (error == nullptr && ((int)ours.n_rows != PQntuples(theirs) ||
                             ours.n_changed != strtoull(PQcmdTuples(theirs), nullptr, 10)))
        fail_at("another number of rows", text);
    for (uint32_t i = 0; i < ours.n_rows; i++)
        if (!has_row(&ours.rows[i], theirs, (int)i, statement->traits))
            fail_at("another row", text);
    free(ours.rows);
    PQclear(theirs);
    return ours.error == nullptr;
}

static void try_and_undo(const char *text, const struct tuple *params)
{
    const struct undo *savepoint = tables->undo;

    command("SAVEPOINT variant");
    if (compare_answers(text, params) && tables->undo != savepoint)
        compare_tables(text);
    command("ROLLBACK TO variant; RELEASE variant");
    tables_roll_back(tables, savepoint);
}

static void try_variants(const char *text, const struct tuple *params)
{
    static const struct hash other = {{1}};

    for (uint32_t i = 0; i < params->n; i++) {
        const uint64_t number = cell_number(params->at[i]);
        const uint64_t numbers[] = {number - 1, number + 1, 1};
        struct tuple changed = *params;
        char as_text[24];
        (void)snprintf(as_text, sizeof(as_text), "$%u::text", i + 1);
        const bool is_number =
            params->at[i].size == sizeof(number) && strstr(text, as_text) == nullptr;
        for (size_t j = 0; j < N_ELEMENTS(numbers) && is_number; j++) {
            changed.at[i] = cell_of(numbers[j] <= INT64_MAX ? numbers[j] : number);
            try_and_undo(text, &changed);
        }
        changed.at[i] = span_of(&other, sizeof(other));
        char *array = mem_printf("$%u::bytea[", i + 1), *bytes = mem_printf("$%u::bytea", i + 1);
        if (strstr(text, bytes) != nullptr && strstr(text, array) == nullptr)
            try_and_undo(text, &changed);
        free(array);
        free(bytes);
    }
}

static uint32_t count_use(const struct sql_statement *statement)
{
    for (size_t list = 0; list < N_ELEMENTS(lists); list++)
        for (size_t i = 0; i < STATEMENTS_MAX && lists[list][i].part != nullptr; i++)
            if (&lists[list][i] == statement)
                return n_uses[list][i]++;
    fail_at("an unknown statement", "the recording is of another version");
}

static void replay(const char *text, struct tuple *params)
{
    const uint32_t n = count_use(sql_find(text));
    const bool is_varied = n < VARIED_FIRST || n % VARIED_ONE_IN == 0;

    if (strstr(text, "pg_sleep") != nullptr)
        params->at[1] = cell_of(0);
    if (is_varied)
        try_variants(text, params);
    if (compare_answers(text, params) && is_varied) {
        compare_tables(text);
        try_and_undo(text, params);
    }
}

/* The simulation does not compress, so PostgreSQL must not either. */
static void begin_database(void)
{
    struct migrate_report report;
    char conninfo[256];

    PQfinish(conn);
    pg_fresh_database(&instance, "contract");
    pg_conninfo(&instance, "contract", conninfo, sizeof(conninfo));
    conn = PQconnectdb(conninfo);
    if (db_migrate(conninfo, nullptr, nullptr, &report) != APM_OK)
        fail_at("no database", report.detail);
    command("SET synchronous_commit = off; SET jit = off;"
            " ALTER TABLE block ALTER bundles SET STORAGE EXTERNAL, ALTER proposal SET STORAGE "
            "EXTERNAL;"
            " ALTER TABLE committed ALTER outcomes SET STORAGE EXTERNAL");
    command("BEGIN");
    tables = tables_new();
}

int main(int argc, char **argv)
{
    FILE *file = argc == 2 ? fopen(argv[1], "re") : nullptr;
    struct tuple params = {.n = 0};

    MUST(file != nullptr && pg_create(&instance));
    for (const char *text; (text = sql_read_record(file, &params)) != nullptr;) {
        MUST(tables != nullptr || strcmp(text, SQL_NEW_DATABASE) == 0);
        if (strcmp(text, SQL_NEW_DATABASE) == 0) {
            begin_database();
        } else if (strcmp(text, "COMMIT") == 0) {
            command("COMMIT; BEGIN");
            tables_keep(tables);
        } else if (strcmp(text, "ROLLBACK") == 0) {
            command("ROLLBACK; BEGIN");
            tables_roll_back(tables, nullptr);
        } else {
            replay(text, &params);
        }
    }
    (void)fclose(file);
    for (size_t list = 0; list < N_ELEMENTS(lists); list++)
        for (size_t i = 0; lists[list][i].part != nullptr; i++)
            if (n_uses[list][i] == 0 && (lists[list][i].traits & SQL_RARE) == 0)
                fail_at("no seed has sent", lists[list][i].part);
    pg_destroy(&instance);
    printf("%u statements give the same results in PostgreSQL\n1 passed, 0 failed\n", n_compared);
    return 0;
}
