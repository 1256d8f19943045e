#include "services/cli/ops/observe/cleanup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/observe/reporting.h"

constexpr unsigned PROGRESS_ON_TERMINAL_MS = 1000;
constexpr unsigned PROGRESS_IN_LOG_MS = 5000;

struct cleanup_counts cleanup_counts(const struct cleanup *self)
{
    struct cleanup_counts counts;

    (void)snprintf(counts.text, sizeof(counts.text), "%s %" PRIu64 " of %" PRIu64 " values",
                   self->options.dry_run ? "would remove" : "removed",
                   self->n_removed - self->n_newer, self->n_listed);
    return counts;
}

static void show_progress(struct cleanup *self)
{
    if (clock_mono_ms() <
        self->progress_ms + (tell_is_watched() ? PROGRESS_ON_TERMINAL_MS : PROGRESS_IN_LOG_MS))
        return;
    self->progress_ms = clock_mono_ms();
    self->has_progress = true;
    tell_progress("%s so far", cleanup_counts(self).text);
}

static enum apm_err clean_page(struct observer *observer, struct session *session,
                               struct cleanup *self)
{
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    self->options.after = observer->after;
    if (!apm2_call_cleanup(session->library, &self->options, &call, &why))
        return command_fail_detail(&observer->error, &why);
    do
        show_progress(self);
    while (!apm2_call_wait(call, PROGRESS_IN_LOG_MS));
    json_t *page =
        apm2_call_result(call, &why) ? json_loads(apm2_call_json(call), 0, nullptr) : nullptr;
    apm2_call_close(&call);
    if (page == nullptr)
        return command_fail_detail(&observer->error, &why);
    if (self->options.dry_run)
        self->list(self, json_object_get(page, "values"));
    self->n_removed += json_array_size(json_object_get(page, "values"));
    self->n_listed += json_u64(page, "listed");
    self->n_newer += json_u64(page, "newer");
    free(observer->after);
    observer->after =
        json_text(page, "next")[0] != 0 ? mem_strdup(json_text(page, "next")) : nullptr;
    json_decref(page);
    return APM_OK;
}

enum apm_err cleanup_run(struct observer *observer, struct cleanup *self)
{
    struct command_error *error = &observer->error;
    struct session *session = nullptr;

    self->options.size = sizeof(self->options);
    self->options.prefix = observer->query.prefix;
    self->options.kind = observer->query.kind;
    self->options.space = observer->query.space;
    self->options.timeout_ms = observer->query.timeout_ms;
    self->progress_ms = clock_mono_ms();
    if (reporting_open(observer, "observe/remove", &session) != APM_OK)
        return error->err;
    while (clean_page(observer, session, self) == APM_OK && observer->after != nullptr)
        continue;
    if (self->has_progress)
        tell_progress_end();
    if (error->err == APM_ERR_DENIED)
        command_hint(error, "name a key with the right observe/remove for the whole prefix, with "
                            "--key or APM2_KEY");
    if (error->err == APM_ERR_UNDECIDED || error->err == APM_ERR_BUSY)
        command_hint(error, "repeat the command, which is safe");
    return error->err;
}
