#include "services/gateway/oidc/issuer.h"

#include <stdlib.h>

#include "common/platform/net/issuer_fetch.h"
#include "common/platform/os/blocking_call.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

constexpr unsigned FIRST_FETCH_PATIENCE_MS = 2000;

/* The thread's own, because it may outlive its issuer. */
struct issuer_fetch {
    struct key_source source;
    char *copy_path;
    json_t *keys; /* nullptr: it has failed */
    enum apm_err copy_err;
    struct error_detail detail;
};

struct issuer *issuer_new(const struct key_source *source, const char *folder)
{
    const struct hash name = hash_bytes(span_of(source, sizeof(*source)));
    struct issuer *issuer = mem_new(1, sizeof(*issuer));

    issuer->source = *source;
    issuer->copy_path = mem_printf("%s/issuer-%.32s.jwks", folder, hash_to_text(&name).text);
    issuer->copy_ms = clock_mono_ms() + FIRST_FETCH_PATIENCE_MS;
    return issuer;
}

void issuer_free(struct issuer **issuer)
{
    blocking_call_end(&(*issuer)->call);
    json_decref((*issuer)->keys);
    free((*issuer)->copy_path);
    free(*issuer);
    *issuer = nullptr;
}

/* ---- on the thread ---- */

static void run_fetch(void *work)
{
    struct issuer_fetch *fetch = work;

    if (issuer_fetch_keys(&fetch->source, &fetch->keys, &fetch->detail) != APM_OK)
        return;
    json_t *set = json_pack("{s:O}", "keys", fetch->keys);
    char *text = json_dumps(set, JSON_COMPACT);
    MUST(text != nullptr);
    fetch->copy_err = new_file_replace(fetch->copy_path, log_text(text), 0644);
    free(text);
    json_decref(set);
}

static void release_fetch(void *work)
{
    struct issuer_fetch *fetch = work;

    json_decref(fetch->keys);
    free(fetch->copy_path);
    free(fetch);
}

/* ---- in the loop ---- */

static void begin_if_due(struct issuer *issuer)
{
    if (issuer->call != nullptr || clock_mono_ms() < issuer->plan.due_ms)
        return;
    issuer->fetch = mem_new(1, sizeof(*issuer->fetch));
    issuer->fetch->source = issuer->source;
    issuer->fetch->copy_path = mem_strdup(issuer->copy_path);
    issuer->call = blocking_call_start(run_fetch, release_fetch, issuer->fetch);
    if (issuer->call == nullptr)
        release_fetch(issuer->fetch);
}

static bool end_fetch(struct issuer *issuer)
{
    struct issuer_fetch *fetch = issuer->fetch;
    const bool has_changed = fetch->keys != nullptr && !json_equal(fetch->keys, issuer->keys);

    issuer->is_failing = fetch->keys == nullptr;
    refresh_plan_note(&issuer->plan, !issuer->is_failing, clock_mono_ms());
    if (issuer->is_failing)
        LOG_WARN("issuer_failed", F_STR("detail", fetch->detail.text),
                 F_STR("hint", "the keys that are known stay in force"));
    if (has_changed && fetch->copy_err != APM_OK)
        LOG_WARN("issuer_keys_not_saved", F_ERR(fetch->copy_err), F_STR("path", issuer->copy_path));
    if (has_changed) {
        LOG_INFO("issuer_keys", F_STR("from", issuer->source.location),
                 F_U64("keys", json_array_size(fetch->keys)));
        json_decref(issuer->keys);
        issuer->keys = fetch->keys;
        issuer->copy_ms = 0;
        fetch->keys = nullptr;
    }
    blocking_call_end(&issuer->call);
    return has_changed;
}

static bool use_copy(struct issuer *issuer)
{
    json_t *set = json_load_file(issuer->copy_path, 0, nullptr);

    issuer->copy_ms = 0;
    issuer->keys = issuer_keys_of(set);
    json_decref(set);
    return issuer->keys != nullptr;
}

bool issuer_turn(struct issuer *issuer)
{
    bool has_changed =
        issuer->call != nullptr && blocking_call_is_done(issuer->call) && end_fetch(issuer);

    if (issuer->copy_ms != 0 && (issuer->is_failing || clock_mono_ms() >= issuer->copy_ms))
        has_changed = use_copy(issuer);
    begin_if_due(issuer);
    return has_changed;
}

bool issuer_demand(struct issuer *issuer)
{
    if (issuer->call == nullptr)
        refresh_plan_demand(&issuer->plan, clock_mono_ms());
    begin_if_due(issuer);
    return issuer->call != nullptr;
}
