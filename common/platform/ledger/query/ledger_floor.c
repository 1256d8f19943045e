#include "common/platform/ledger/query/ledger_floor.h"

static const struct db_statement get_floor = {"get_floor", "SELECT height, anchor FROM floor_v1"};
const struct db_statements ledger_floor_statements = {&get_floor, 1};

struct db_query ledger_floor_read(void)
{
    return (struct db_query){.statement = &get_floor};
}

uint64_t ledger_floor_height_of(const struct db_rows *rows)
{
    return db_get_u64(rows, 0, 0);
}

enum apm_err ledger_floor_of(const struct db_rows *rows, struct anchor *ret_floor)
{
    const uint64_t height = ledger_floor_height_of(rows);
    const struct span bytes = db_get_bytes(rows, 0, 1);

    if (bytes.size > 0 && anchor_decode(bytes, ret_floor) && ret_floor->height == height)
        return APM_OK;
    ret_floor->height = height;
    ledger_init(&ret_floor->ledger);
    return height == 0 && bytes.size == 0 ? APM_OK : APM_ERR_CORRUPT;
}
