#include "services/schema-registry/registry.h"

#include "common/platform/service/storage_report.h"
#include "common/platform/os/log.h"

static enum apm_err read_genesis(struct registry *registry, struct error_detail *detail)
{
    struct genesis *genesis = nullptr;
    enum apm_err err =
        genesis_read(conf_str(registry->env->conf, SETTING_genesis), &genesis, detail);

    if (err == APM_OK)
        err = kernel_schema_check(genesis, detail);
    if (err == APM_OK)
        catalogue_init(&registry->catalogue, genesis);
    genesis_destroy(&genesis);
    return err;
}

enum apm_err registry_start(void *state, struct service_env *env)
{
    struct registry *registry = state;
    struct error_detail detail = {""};

    registry->env = env;
    enum apm_err err = read_genesis(registry, &detail);
    if (err == APM_OK)
        err = follower_start(&registry->follower, &registry->catalogue, env);
    if (err != APM_OK) {
        LOG_ERROR("start_failed", F_STR("error", apm_err_name(err)), F_STR("detail", detail.text));
        return err;
    }
    keeper_start(&registry->keeper, &registry->catalogue, env);
    return APM_OK;
}

void registry_stop(void *state)
{
    struct registry *registry = state;

    queries_stop(registry);
    keeper_stop(&registry->keeper);
    follower_stop(&registry->follower);
    catalogue_release(&registry->catalogue);
}

void registry_turn(void *state, uint64_t now_ms)
{
    struct registry *registry = state;
    struct metrics *metrics = registry->env->metrics;

    follower_turn(&registry->follower, now_ms);
    queries_turn(registry, now_ms);
    keeper_turn(&registry->keeper, now_ms);
    metric_set(metrics, METRIC_schema_entries, (double)registry->keeper.n_stored);
    metric_set(metrics, METRIC_pg_up, store_is_up(registry->keeper.store));
}

uint64_t registry_deadline_ms(void *state)
{
    const struct registry *registry = state;
    const uint64_t others[] = {follower_deadline_ms(&registry->follower),
                               keeper_deadline_ms(&registry->keeper)};
    uint64_t first_ms = queries_deadline_ms(registry);

    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        first_ms = others[i] < first_ms ? others[i] : first_ms;
    return first_ms;
}

void registry_report(void *state, struct health_reports *reports)
{
    const struct registry *registry = state;

    report_database(reports, store_finding(registry->keeper.store));
}

void registry_health(void *state, struct health *health)
{
    const struct registry *registry = state;
    const struct keeper *keeper = &registry->keeper;
    const size_t n = registry->catalogue.n;
    bool is_up = store_is_up(keeper->store);

    if (n == 0)
        health_add(health, "schemas", false, "none in force: %s binds none; is it this cluster's?",
                   conf_str(registry->env->conf, SETTING_genesis));
    else if (keeper->has_loss)
        health_add(health, "schemas", false,
                   "%llu of %zu are stored: restart the registry, or run `apm2 schema handshake`",
                   (unsigned long long)keeper->n_stored, n);
    else
        health_add(health, "schemas", true, "%zu in force", n);
    health_add(health, "database", is_up && keeper->has_loaded, "%s",
               !is_up               ? store_detail(keeper->store)
               : keeper->has_loaded ? "up"
                                    : "running; the stored schemas are being checked");
}
