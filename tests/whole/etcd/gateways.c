/* Sets the gateways up as their operator would, and keeps them running. */
#include "tests/whole/etcd/gateways.h"

#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/file.h"
#include "common/pure/governance/rules.h"
#include "tests/oracle/draw/draw.h"
#include "tests/whole/etcd/guest.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"
#include "tests/whole/workloads/lab.h"

#define SETTINGS_PATH "/apm2.yaml"
#define CALLERS_DIR "/callers"

/* The build gives the main function of apm2-gateway this name. */
int gateway_main(int argc, char **argv);

static struct keyspace main_space = {.prefix = "e/"}, other_space = {.prefix = "f/"};
static struct keyspace joint_space = {.prefix = JOINT_PREFIX};
static bool has_small_mirrors, has_absent_mirrors;

struct gateway gateways[GATEWAYS];
struct gateway_caller gateway_callers[CALLERS] = {
    [MAIN_CALLER] = {.name = "main", .space = &main_space},
    [OTHER_CALLER] = {.name = "other", .space = &other_space},
    [GUEST_CALLER] = {.name = "guest", .space = &main_space, .is_guest = true},
    [ACME_CALLER] = {.name = "acme", .space = &joint_space},
    [CORE_CALLER] = {.name = "core", .space = &joint_space},
    [BOLT_CALLER] = {.name = "bolt", .space = &joint_space},
};

struct span company_of_any_key(const struct key *key)
{
    for (uint32_t i = ACME_CALLER; i < CALLERS; i++)
        if (gateway_callers[i].exists && key_eq(&gateway_callers[i].key, key))
            return span_of_text(gateway_callers[i].name);
    return company_of_key(key);
}

struct gateway *gateway_of(const struct host *host)
{
    for (struct gateway *gateway = gateways; gateway < gateways + GATEWAYS; gateway++)
        if (gateway->host == host)
            return gateway;
    return nullptr;
}

/* ---- settings and callers ---- */

/* By default, mirrors take half of it. */
WRAP(uint64_t, memory_of_host, void)
{
    const struct gateway *gateway = gateway_of(this_host());

    return 2 * (uint64_t)(gateway != nullptr ? gateway->shared_bytes : AMPLE_MIRROR);
}

uint32_t gateway_mirror_bytes(const struct gateway *gateway)
{
    return gateway->mirror_bytes != AMPLE_MIRROR ? gateway->mirror_bytes : gateway->shared_bytes;
}

static uint32_t draw_mirror_bytes(void)
{
    if (has_absent_mirrors && one_in(2))
        return 0;
    return has_small_mirrors && !one_in(3) ? draw_scale(2, 128) * KIB : AMPLE_MIRROR;
}

void gateway_draw_settings(struct gateway *gateway)
{
    const char *name = gateway->host->name;
    struct buf text = {.max = 4 * KIB};

    gateway->mirror_bytes = draw_mirror_bytes();
    if (gateway->mirror_bytes != AMPLE_MIRROR) {
        trace("settings of %s: mirrors of %u bytes", name, gateway->mirror_bytes);
        buf_printf(&text, "gateway_mirror_memory: %uKiB\n", gateway->mirror_bytes / KIB);
    }
    if (gateway_mirror_bytes(gateway) != AMPLE_MIRROR)
        gateway->cramped_until_us = NEVER;
    if (gateway->timeout_ms > 0)
        buf_printf(&text, "gateway_timeout: %ums\n", gateway->timeout_ms);
    if (gateway == &gateways[0]) /* so this one sends clients away while it loads */
        buf_text(&text, "gateway_urls: \"http://g1:2379, http://g2:2379\"\n");
    buf_printf(&text, "node: %s\nrun_dir: /%s\n", run.sites[gateway - gateways].host->name, name);
    buf_text(&text, "gateway_callers: " CALLERS_DIR "\ngenesis: " GENESIS_PATH "\n");
    disk_put(gateway->host->disk, SETTINGS_PATH, buf_str(&text));
    buf_release(&text);
}

static void make_credentials(struct gateway_caller *caller)
{
    MUST(key_new(phrase("/%s.pem", caller->name).text, nullptr, &caller->key, nullptr) == APM_OK);
    caller_token_new(caller->token);
}

static void install_caller(const struct gateway_caller *caller)
{
    struct caller_file file = {.space = NAMESPACE_KERNEL,
                               .grants = {{{.rights = "lease/* object/*"}}, 1},
                               .credential = caller_token_hash(span_of_text(caller->token))};
    char key[4 * KIB] = "";

    (void)inode_read(disk_find(this_host()->disk, phrase("/%s.pem", caller->name).text), 0, key,
                     sizeof(key) - 1);
    if (caller->space == &joint_space)
        (void)snprintf(file.space, sizeof(file.space), JOINT_NAME);
    (void)snprintf(file.grants.list[0].prefix, EVENT_RESOURCE_MAX + 1, "%s", caller->space->prefix);
    (void)snprintf(file.grants.list[0].capability, ID_BYTES_MAX + 1, "%s", caller->name);
    if (caller->is_guest)
        MUST(caller_file_add_key_right(&file, GUEST_WRITES, true) &&
             caller_file_add_key_right(&file, GUEST_READS, false));
    char *text = caller_file_text(&file);
    for (uint32_t i = 0; i < GATEWAYS; i++) {
        struct disk *disk = gateways[i].host->disk;
        disk_put(disk, phrase(CALLERS_DIR "/%s" CALLER_KEY, caller->name).text, key);
        disk_put(disk, phrase(CALLERS_DIR "/%s" CALLER_IN_FORCE, caller->name).text, text);
    }
    free(text);
}

static void found_caller(struct genesis *plan, struct gateway_caller *caller)
{
    struct genesis_actor *actor = &plan->actors[plan->n_actors++];

    caller->exists = true;
    make_credentials(caller);
    *actor = (struct genesis_actor){.key = caller->key,
                                    .space = NAMESPACE_KERNEL,
                                    .rights = {{"lease", "*"}, {"object", "*"}},
                                    .n_rights = 2};
    (void)snprintf(actor->capability, sizeof(actor->capability), "%s", caller->name);
    install_caller(caller);
}

void gateways_found(struct genesis *plan)
{
    has_small_mirrors = run_has("small mirrors", 3);
    has_absent_mirrors = run_has("no mirror", 4);
    run.raises_revisions = run_has("raised revisions", 6) && run.rules >= RULES_CHOSEN_REVISIONS;
    run.awaits_many_watches =
        run_has("many watches", has_small_mirrors || has_absent_mirrors ? 8 : 24);
    for (uint32_t i = 0; i < GATEWAYS; i++) {
        struct gateway *gateway = &gateways[i];
        gateway->host = host_new(phrase("g%u", i + 1).text);
        chance_use("host %s", gateway->host->name);
        gateway->timeout_ms = one_in(3) ? draw(8000, 20000) : 0;
        gateway->shared_bytes =
            has_small_mirrors && one_in(2) ? draw_scale(4, 128) * KIB : AMPLE_MIRROR;
        visit(gateway->host);
        MUST(file_make_dirs(CALLERS_DIR) == APM_OK);
        visit(nullptr);
        gateway_draw_settings(gateway);
    }
    found_caller(plan, &gateway_callers[MAIN_CALLER]);
    if (run_has("other keys", 3))
        found_caller(plan, &gateway_callers[OTHER_CALLER]);
    if (run_has("shared keys", 3))
        found_caller(plan, &gateway_callers[GUEST_CALLER]);
    /* These get their capabilities from T0 during the run. */
    for (uint32_t i = ACME_CALLER; i < CALLERS && run.has_rival_gateways; i++) {
        gateway_callers[i].exists = true;
        make_credentials(&gateway_callers[i]);
        install_caller(&gateway_callers[i]);
    }
}

/* ---- the supervisors ---- */

static void *run_gateway(void *unused)
{
    char *argv[] = {"apm2-gateway", "--config", SETTINGS_PATH, nullptr};

    _exit(gateway_main(N_ELEMENTS(argv) - 1, argv));
}

static void *supervise(void *argument)
{
    struct gateway *gateway = argument;

    chance_use("supervisor of %s", gateway->host->name);
    for (;;) {
        job_sleep(draw_scale(10, 1000) * MS);
        if (true_us < gateway->down_until_us)
            continue;
        if (gateway_mirror_bytes(gateway) == AMPLE_MIRROR)
            gateway->cramped_until_us = least(gateway->cramped_until_us, true_us);
        gateway->process = process_new(gateway->host);
        run_to_its_end(gateway->process, run_gateway, nullptr);
    }
    return nullptr;
}

void gateways_start(void)
{
    for (uint32_t i = 0; i < GATEWAYS; i++) {
        disk_put(gateways[i].host->disk, GENESIS_PATH, run.genesis_text);
        (void)job_start(this_job->process, supervise, &gateways[i]);
    }
}
