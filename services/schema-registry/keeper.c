#include "services/schema-registry/keeper.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

constexpr unsigned COUNT_PERIOD_MS = 2000;

static void end_round(struct keeper *keeper)
{
    if (keeper->is_checking && keeper->n_wrong > 0)
        LOG_WARN("schema_texts_replaced", F_U64("rows", keeper->n_wrong),
                 F_STR("meaning", "the table said something else than genesis and the ledger: the "
                                  "disk, or somebody, changed it"));
    if (keeper->is_checking)
        LOG_INFO("schema_texts", F_U64("stored", keeper->n_stored), F_U64("new", keeper->n_new),
                 F_U64("in_force", keeper->catalogue->n));
    keeper->is_busy = keeper->is_checking = false;
    keeper->n_changes = keeper->catalogue->n_changes;
    keeper->n_ended = keeper->n_begun;
    keeper->next_ms = beat_next_ms(keeper->env->node, clock_mono_ms(), COUNT_PERIOD_MS);
}

/* ---- writing ---- */

/* If the write fails, a check follows, which clears the marks. */
static void write_missing(struct keeper *keeper)
{
    const struct catalogue *catalogue = keeper->catalogue;
    uint32_t n = 0;

    for (size_t i = 0; i < catalogue->n && n < STORE_PAGE_ROWS; i++) {
        struct catalogue_entry *entry = catalogue->entries[i];
        if (entry->is_stored)
            continue;
        char *text = catalogue_text(entry);
        const struct store_row row = {.row = entry->row,
                                      .text = log_text(text),
                                      .definition = span_of(entry->bytes, entry->row.size)};
        store_put(keeper->store, &row);
        free(text);
        entry->is_stored = true;
        n++;
    }
    if (n > 0)
        store_write(keeper->store);
    else
        end_round(keeper);
}

static void on_written(void *context, uint64_t n_new)
{
    struct keeper *keeper = context;

    keeper->n_new += n_new;
    keeper->n_stored += n_new;
    write_missing(keeper);
}

/* ---- checking ---- */

static bool is_equal(const struct catalogue_entry *entry, const struct store_row *stored)
{
    char *text = catalogue_text(entry);
    bool is_so = span_eq(log_text(text), stored->text) &&
                 stored->row.version == entry->row.version &&
                 strcmp(stored->row.space, entry->row.space) == 0 &&
                 (entry->bytes == nullptr ||
                  span_eq(span_of(entry->bytes, entry->row.size), stored->definition));

    free(text);
    return is_so;
}

/* A built-in schema of another version of the program. Its events may be in the ledger. */
static bool is_foreign(const struct catalogue *catalogue, const struct store_row *stored)
{
    struct hash digest;

    if (stored->row.is_registered || catalogue_in_place_of(catalogue, &stored->row) != nullptr)
        return false;
    for (uint32_t i = 0; i < catalogue->n_built_in; i++)
        if (hash_eq(&catalogue->built_in[i].digest, &stored->row.digest))
            return false;
    char *text = mem_printf("%.*s", (int)stored->text.size, (const char *)stored->text.data);
    bool is_sound =
        kernel_schema_digest(text, &digest) == APM_OK && hash_eq(&digest, &stored->row.digest);

    free(text);
    return is_sound;
}

static bool keeps(void *context, const struct store_row *stored)
{
    struct keeper *keeper = context;
    struct catalogue *catalogue = keeper->catalogue;

    if (stored->is_well_formed && !keeper->has_loaded &&
        catalogue_in_place_of(catalogue, &stored->row) == nullptr)
        (void)catalogue_add(catalogue, &stored->row, stored->definition);
    struct catalogue_entry *entry =
        stored->is_well_formed ? catalogue_find(catalogue, &stored->row) : nullptr;
    if (entry != nullptr && is_equal(entry, stored)) {
        entry->is_stored = true;
        keeper->n_found++;
        return true;
    }
    /* With a wrong genesis file the registry cannot judge, and must not destroy. */
    if (catalogue->n_built_in == 0 || (stored->is_well_formed && is_foreign(catalogue, stored))) {
        keeper->n_foreign++;
        return true;
    }
    /* The follower has reported the versions that it has removed. */
    const bool may_be_dropped =
        keeper->expects_strays || keeper->n_removals != catalogue->n_removals;
    keeper->n_wrong += !may_be_dropped || !stored->is_well_formed || !stored->row.is_registered ||
                       catalogue_in_place_of(catalogue, &stored->row) != nullptr;
    return false;
}

static void on_read(void *context)
{
    struct keeper *keeper = context;

    keeper->has_loaded = true;
    keeper->has_loss = false;
    keeper->n_stored = keeper->n_found;
    write_missing(keeper);
}

static void begin_check(struct keeper *keeper)
{
    for (size_t i = 0; i < keeper->catalogue->n; i++)
        keeper->catalogue->entries[i]->is_stored = false;
    keeper->is_checking = true;
    keeper->wants_check = false;
    keeper->expects_strays = keeper->n_removals != keeper->catalogue->n_removals;
    keeper->n_removals = keeper->catalogue->n_removals;
    keeper->n_found = keeper->n_foreign = keeper->n_new = keeper->n_wrong = 0;
    store_read(keeper->store);
}

/* ---- counting ---- */

static void note_loss(struct keeper *keeper, uint64_t n_rows)
{
    const uint64_t n_left = n_rows > keeper->n_foreign ? n_rows - keeper->n_foreign : 0;

    if (n_left >= keeper->n_stored)
        return;
    keeper->has_loss = true;
    keeper->n_stored = n_left;
    LOG_WARN("schemas_lost", F_U64("stored", n_left), F_U64("in_force", keeper->catalogue->n),
             F_STR("meaning", "rows of the table schema_text have vanished; a restart of the "
                              "registry, or `apm2 schema handshake`, writes them again"));
}

static void on_counted(void *context, uint64_t n_rows)
{
    struct keeper *keeper = context;

    note_loss(keeper, n_rows);
    bool has_strays = n_rows > keeper->n_stored + keeper->n_foreign;
    if (has_strays || (!keeper->has_loss && keeper->n_removals != keeper->catalogue->n_removals))
        begin_check(keeper);
    else if (keeper->has_loss)
        end_round(keeper);
    else
        write_missing(keeper);
}

/* ---- life ---- */

static void on_up(void *context)
{
    struct keeper *keeper = context;

    keeper->is_busy = false;
    keeper->wants_check = true;
}

static void on_failed(void *context, enum apm_err err, const char *detail)
{
    struct keeper *keeper = context;

    LOG_ERROR("database", F_ERR(err), F_STR("detail", detail));
    service_fail(keeper->env, err);
}

void keeper_start(struct keeper *keeper, struct catalogue *catalogue, struct service_env *env)
{
    struct store_config config = {.conninfo = conf_str(env->conf, SETTING_database),
                                  .node = env->node};
    const struct store_events events = {keeper,     on_up,      keeps,    on_read,
                                        on_written, on_counted, on_failed};

    *keeper = (struct keeper){.catalogue = catalogue, .env = env};
    randombytes_buf(&config.seed, sizeof(config.seed));
    keeper->store = store_new(&config, &events, env->loop);
}

void keeper_stop(struct keeper *keeper)
{
    store_destroy(&keeper->store);
}

uint64_t keeper_hurry(struct keeper *keeper, bool wants_check)
{
    keeper->is_hurried = true;
    keeper->wants_check |= wants_check;
    return keeper->n_begun + 1;
}

bool keeper_is_complete(const struct keeper *keeper)
{
    return keeper->has_loaded && !keeper->has_loss && keeper->n_stored >= keeper->catalogue->n;
}

void keeper_turn(struct keeper *keeper, uint64_t now_ms)
{
    if (now_ms < keeper_deadline_ms(keeper))
        return;
    keeper->n_begun++;
    keeper->is_busy = true;
    keeper->is_hurried = false;
    if (keeper->wants_check)
        begin_check(keeper);
    else
        store_count(keeper->store);
}

uint64_t keeper_deadline_ms(const struct keeper *keeper)
{
    if (keeper->is_busy || !store_is_up(keeper->store))
        return CLOCK_NEVER;
    bool is_due = keeper->is_hurried || keeper->wants_check ||
                  keeper->n_changes != keeper->catalogue->n_changes;
    return is_due ? 0 : keeper->next_ms;
}
