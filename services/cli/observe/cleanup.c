#include "services/cli/observe/cleanup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/observe/reporting.h"
#include "services/cli/ops/submit/submitter.h"

constexpr unsigned PROGRESS_ON_TERMINAL_MS = 1000;
constexpr unsigned PROGRESS_IN_LOG_MS = 5000;

struct cleanup {
    struct observer observer;
    struct session *session;
    struct apm2_cleanup options;
    uint64_t n_removed, n_listed, n_newer;
    uint64_t progress_ms; /* when it was last shown */
    struct table table;
};

static void print_counts(const struct cleanup *self, FILE *file)
{
    (void)fprintf(file, "%s %" PRIu64 " of %" PRIu64 " values",
                  self->options.dry_run ? "would remove" : "removed",
                  self->n_removed - self->n_newer, self->n_listed);
}

static void show_progress(struct cleanup *self)
{
    if (clock_mono_ms() <
        self->progress_ms + (isatty(STDERR_FILENO) ? PROGRESS_ON_TERMINAL_MS : PROGRESS_IN_LOG_MS))
        return;
    self->progress_ms = clock_mono_ms();
    print_counts(self, stderr);
    (void)fputs(" so far\n", stderr);
}

static void print_values(struct cleanup *self, const json_t *values)
{
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_array_get(values, i);
        if (say_is_json(self->observer.invocation))
            observer_stream("values", value, self->n_removed + i);
        else
            table_add(&self->table,
                      (const char *[]){json_text(value, "id"), json_text(value, "kind")});
    }
    if (self->table.n_rows > 0)
        table_print(&self->table);
}

static enum apm_err clean_page(struct cleanup *self)
{
    struct observer *observer = &self->observer;
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    self->options.after = observer->after;
    if (!apm2_call_cleanup(self->session->library, &self->options, &call, &why))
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
        print_values(self, json_object_get(page, "values"));
    self->n_removed += json_array_size(json_object_get(page, "values"));
    self->n_listed += json_u64(page, "listed");
    self->n_newer += json_u64(page, "newer");
    free(observer->after);
    observer->after =
        json_text(page, "next")[0] != 0 ? mem_strdup(json_text(page, "next")) : nullptr;
    json_decref(page);
    return APM_OK;
}

static void print_result(const struct cleanup *self)
{
    if (!say_is_json(self->observer.invocation)) {
        print_counts(self, stdout);
        (void)putchar('\n');
        return;
    }
    if (self->options.dry_run)
        observer_stream("values", nullptr, self->n_removed);
    (void)printf("%c\n  \"removed\": %" PRIu64 ",\n  \"listed\": %" PRIu64
                 ",\n  \"undated\": 0,\n  \"newer\": %" PRIu64 "\n}\n",
                 self->options.dry_run ? ',' : '{', self->n_removed - self->n_newer, self->n_listed,
                 self->n_newer);
}

static enum apm_err read_options(struct cleanup *self)
{
    const struct invocation *invocation = self->observer.invocation;
    const struct apm2_observe_query *query = &self->observer.query;
    struct command_error *error = &self->observer.error;

    self->options = (struct apm2_cleanup){.size = sizeof(self->options),
                                          .prefix = query->prefix,
                                          .kind = query->kind,
                                          .all = has_option(invocation, OPTION_all),
                                          .dry_run = has_option(invocation, OPTION_dry_run),
                                          .space = query->space,
                                          .timeout_ms = query->timeout_ms};
    if (query->prefix != nullptr && query->prefix[0] == 0)
        return command_fail(
            error, APM_ERR_USAGE,
            "--prefix is empty; to clean up the whole namespace, give --all instead");
    if (has_option(invocation, OPTION_copies))
        return command_fail(error, APM_ERR_USAGE, "--copies goes with an ID");
    if (parse_ms(invocation, OPTION_older_than, &self->options.older_than_ms, error) == APM_OK &&
        has_option(invocation, OPTION_older_than) && self->options.older_than_ms == 0)
        return command_fail(
            error, APM_ERR_USAGE,
            "--older-than must be above 0; leave it out to remove values of any age");
    return error->err;
}

int cleanup_run(const struct invocation *invocation)
{
    static const char *const headers[] = {"ID", "KIND"};
    struct cleanup self = {.progress_ms = clock_mono_ms()};
    struct observer *observer = &self.observer;

    table_init(&self.table, headers, N_ELEMENTS(headers));
    self.table.is_whole = true;
    if (observer_open(invocation, APM2_OBSERVE_LIST, false, observer) == APM_OK &&
        read_options(&self) == APM_OK &&
        reporting_open(observer, "observe/remove", &self.session) == APM_OK)
        while (clean_page(&self) == APM_OK && observer->after != nullptr)
            (void)fflush(stdout);
    const bool has_asked = self.session != nullptr;
    if (observer->error.err == APM_OK) {
        print_result(&self);
    } else if (self.n_listed > 0) {
        print_counts(&self, stderr);
        (void)fprintf(stderr, "; to skip these, repeat the command with --after %s\n",
                      observer->after);
    }
    if (has_asked && observer->error.err == APM_ERR_DENIED)
        command_hint(&observer->error, "name a key with the right observe/remove for the whole "
                                       "prefix, with --key or APM2_KEY");
    if (observer->error.err == APM_ERR_UNDECIDED || observer->error.err == APM_ERR_BUSY)
        command_hint(&observer->error, "repeat the command, which is safe");
    return observer_close(observer);
}
