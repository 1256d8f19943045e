#include "common/pure/read/row.h"

#include "common/pure/base/hash.h"
#include "common/pure/wire/wire_quick.h"

static const char *const lease_states[] = {"held", "ending", "over", nullptr};
static const char *const capability_states[] = {"live", "revoked", "expired", nullptr};
static const char *const actor_states[] = {"in use", "rotated", nullptr};
static const char *const actor_tiers[] = {"", "T3", "T2", nullptr};

#define FIELD(constant, name, kind, role, presence, choices)                                       \
    {name, ROW_##kind, ROLE_##role, SHOWN_##presence, choices},
static const struct row_field lease_fields[] = {LEASE_FIELDS(FIELD)};
static const struct row_field capability_fields[] = {CAPABILITY_FIELDS(FIELD)};
static const struct row_field actor_fields[] = {ACTOR_FIELDS(FIELD)};
#undef FIELD

static_assert(N_ELEMENTS(capability_fields) <= ROW_FIELDS_MAX &&
                  N_ELEMENTS(actor_fields) <= ROW_FIELDS_MAX,
              "a lease has the most fields");

static const struct row_layout layouts[ROW_TABLES] = {
    [ROWS_LEASES] = {"leases", "resource", true, N_ELEMENTS(lease_fields), lease_fields},
    [ROWS_CAPABILITIES] = {"capabilities", "id", true, N_ELEMENTS(capability_fields),
                           capability_fields},
    [ROWS_ACTORS] = {"actors", "key", false, N_ELEMENTS(actor_fields), actor_fields},
};

const struct row_layout *row_layout(enum row_table table)
{
    return &layouts[table];
}

bool row_table_named(const char *name, enum row_table *ret_table)
{
    for (uint32_t i = 0; i < ROW_TABLES; i++) {
        if (strcmp(layouts[i].name, name) == 0) {
            *ret_table = (enum row_table)i;
            return true;
        }
    }
    return false;
}

const struct row_field *row_field_named(enum row_table table, const char *name)
{
    for (uint32_t i = 0; i < layouts[table].n_fields; i++)
        if (strcmp(layouts[table].fields[i].name, name) == 0)
            return &layouts[table].fields[i];
    return nullptr;
}

uint32_t row_n_details(enum row_table table)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < layouts[table].n_fields; i++)
        n += layouts[table].fields[i].role != ROLE_FACT;
    return n;
}

const char *row_choice_name(const struct row_field *field, uint64_t number)
{
    uint32_t i = 0;

    while (i < number && field->choices[i + 1] != nullptr)
        i++;
    return field->choices[i];
}

void row_judge_time(struct row *row, uint64_t time_ms)
{
    struct row_value *values = row->values;

    if (row->table == ROWS_LEASES && values[ROW_LEASE_FREE_MS].number <= time_ms &&
        row->over_at_ms <= time_ms) /* READ 6 */
        values[ROW_LEASE_STATE].number = ROW_OVER;
    else if (row->table == ROWS_LEASES && values[ROW_LEASE_EXPIRES_MS].number <= time_ms)
        values[ROW_LEASE_STATE].number = ROW_ENDING;
    else if (row->table == ROWS_CAPABILITIES && values[ROW_CAPABILITY_STATE].number == ROW_LIVE &&
             values[ROW_CAPABILITY_EXPIRES_MS].number != 0 &&
             values[ROW_CAPABILITY_EXPIRES_MS].number <= time_ms)
        values[ROW_CAPABILITY_STATE].number = ROW_EXPIRED;
}

static void write_extra(struct writer *writer, uint64_t number)
{
    if (number == 0)
        return;
    writer_array(writer, 1);
    writer_u64(writer, number);
}

static uint64_t read_extra(struct reader *reader)
{
    return reader_peek(reader) == READER_ARRAY && reader_array(reader, 1) == 1 ? reader_u64(reader)
                                                                               : 0;
}

void row_write(const struct row *row, struct writer *facts, struct writer *details)
{
    const struct row_layout *layout = &layouts[row->table];

    for (uint32_t i = 0; i < layout->n_fields; i++) {
        const struct row_field *field = &layout->fields[i];
        if (field->kind == ROW_TEXT || field->kind == ROW_HEX)
            quick_write_bin(facts, row->values[i].bytes);
        else if (field->kind == ROW_EXTRA)
            write_extra(facts, row->values[i].number);
        else if (field->kind != ROW_NOTE)
            quick_write_u64(field->role == ROLE_FACT ? facts : details, row->values[i].number);
        else if (row->values[i].bytes.size > 0)
            quick_write_str(facts, row->values[i].bytes);
    }
}

bool row_read(enum row_table table, struct reader *facts, struct reader *details,
              struct row *ret_row)
{
    const struct row_layout *layout = &layouts[table];
    struct row row = {.table = table};

    for (uint32_t i = 0; i < layout->n_fields; i++) {
        const struct row_field *field = &layout->fields[i];
        struct row_value *value = &row.values[i];
        if (field->kind == ROW_TEXT || field->kind == ROW_HEX)
            value->bytes = reader_bin(facts, ROW_FACTS_BYTES_MAX);
        else if (field->kind == ROW_EXTRA)
            value->number = read_extra(facts);
        else if (field->kind != ROW_NOTE)
            value->number = reader_u64(field->role == ROLE_FACT ? facts : details);
        else if (reader_peek(facts) == READER_STR) /* the next row begins with a bin */
            value->bytes = reader_str(facts, ID_BYTES_MAX);
        if (field->kind == ROW_HEX && value->bytes.size != 0 &&
            value->bytes.size != sizeof(struct hash))
            return false;
    }
    if (facts->verdict != WIRE_OK || details->verdict != WIRE_OK)
        return false;
    *ret_row = row;
    return true;
}

struct hash row_facts_digest(struct span facts)
{
    return hash_tagged("apm2/rows/1", &facts, 1);
}
