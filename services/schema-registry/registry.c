#include "services/schema-registry/registry.h"

#include <sodium.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"

#define RULES_PERIOD_MS 60000u
#define RULES_PATIENCE_MS 500u

/* ---- the rules in force ---- */

uint32_t registry_count_in_force(const struct registry *registry)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < registry->n_entries; i++)
        n += registry_is_in_force(registry, &registry->entries[i]);
    return n;
}

/* 0: consensus does not answer. */
static uint64_t ask_rules(const struct registry *registry)
{
    const struct admin_question question = {conf_str(registry->env->conf, SETTING_run_dir),
                                            "apm2-consensus", "parameters", NULL,
                                            RULES_PATIENCE_MS};
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    json_t *json = admin_ask(&question, &body) == APM_OK ? admin_args(buf_span(&body)) : NULL;
    json_int_t rules =
        json_integer_value(json_object_get(json_object_get(json, "parameters"), "rules_version"));
    json_decref(json);
    buf_release(&body);
    return (uint64_t)rules;
}

void registry_follow_rules(struct registry *registry)
{
    if (registry_count_in_force(registry) == registry->n_entries)
        return;
    uint64_t rules = ask_rules(registry);
    registry->rules_asked_ms = clock_mono_ms();
    if (rules <= registry->rules)
        return;
    registry->rules = rules;
    metric_set(registry->env->metrics, METRIC_schema_entries, registry_count_in_force(registry));
}

/* ---- what the store tells ---- */

static void on_up(void *context)
{
    struct registry *registry = context;

    registry->is_stored = false;
    for (uint32_t i = 0; i < registry->n_entries; i++) {
        const struct schema_entry *entry = &registry->entries[i];
        const struct store_schema row = {.digest = entry->digest,
                                         .space = log_text(NAMESPACE_KERNEL),
                                         .type = log_text(entry->schema->type),
                                         .version = 1,
                                         .text = log_text(entry->schema->text)};
        store_put(registry->store, &row);
    }
    store_check(registry->store);
}

static void on_checked(void *context, const struct store_found *found)
{
    struct registry *registry = context;

    registry->is_stored = true;
    /* Not the stored ones: a node with another genesis file has none, whatever its table holds. */
    metric_set(registry->env->metrics, METRIC_schema_entries, registry_count_in_force(registry));
    registry_answer_renewed(registry, found);
    if (found->n_wrong > 0)
        LOG_WARN("schema_texts_replaced", F_U64("rows", found->n_wrong),
                 F_STR("meaning", "the table said something else than genesis binds: the disk, or "
                                  "somebody, changed it"));
    LOG_INFO("schema_texts", F_U64("stored", found->n_rows), F_U64("new", found->n_new),
             F_U64("in_force", registry_count_in_force(registry)));
}

static void on_failed(void *context, enum apm_err err, const char *detail)
{
    struct registry *registry = context;

    LOG_ERROR("database", F_ERR(err), F_STR("detail", detail));
    service_fail(registry->env, err);
}

/* ---- life ---- */

static enum apm_err take_entries(struct registry *registry, struct error_detail *detail)
{
    struct genesis *genesis = NULL;
    enum apm_err err =
        genesis_read(conf_str(registry->env->conf, SETTING_genesis), &genesis, detail);

    if (err == APM_OK)
        err = kernel_schema_check(genesis, detail);
    for (uint32_t i = 0; err == APM_OK && i < n_kernel_schemas; i++) {
        enum event_type type = event_type_of(log_text(kernel_schemas[i].type));
        /* A genesis that binds nothing is a mistake, which later rules must not hide. */
        if (genesis->n_schemas > 0 && !hash_is_zero(&genesis->digests[type]))
            registry->entries[registry->n_entries++] = (struct schema_entry){
                genesis->digests[type], &kernel_schemas[i], event_rules(type)};
    }
    if (err == APM_OK)
        registry->rules = genesis->rules_version;
    genesis_destroy(&genesis);
    return err;
}

enum apm_err registry_start(void *state, struct service_env *env)
{
    struct registry *registry = state;
    struct error_detail detail = {""};

    registry->env = env;
    enum apm_err err = take_entries(registry, &detail);
    if (err != APM_OK) {
        LOG_ERROR("start_failed", F_STR("error", apm_err_name(err)), F_STR("detail", detail.text));
        return err;
    }
    struct store_config config = {.conninfo = conf_str(env->conf, SETTING_database),
                                  .node = env->node};
    randombytes_buf(&config.seed, sizeof(config.seed));
    const struct store_events events = {registry, on_up, on_checked, on_failed};
    registry->store = store_new(&config, &events, env->loop);
    return APM_OK;
}

void registry_stop(void *state)
{
    struct registry *registry = state;

    store_destroy(&registry->store);
}

void registry_turn(void *state, uint64_t now_ms)
{
    struct registry *registry = state;

    if (now_ms >= registry->rules_asked_ms + RULES_PERIOD_MS)
        registry_follow_rules(registry);
    metric_set(registry->env->metrics, METRIC_pg_up, store_is_up(registry->store));
}

void registry_health(void *state, struct health *health)
{
    const struct registry *registry = state;
    bool is_up = store_is_up(registry->store);

    if (registry->n_entries > 0)
        health_add(health, "schemas", true, "%u in force", registry_count_in_force(registry));
    else
        health_add(health, "schemas", false, "none in force: %s binds none; is it this cluster's?",
                   conf_str(registry->env->conf, SETTING_genesis));
    health_add(health, "database", is_up && registry->is_stored, "%s",
               !is_up                ? store_detail(registry->store)
               : registry->is_stored ? "up"
                                     : "running; the stored schemas are being checked");
}
