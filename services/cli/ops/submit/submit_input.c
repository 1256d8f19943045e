#include "services/cli/ops/submit/submit_input.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_split.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/text_file.h"
#include "common/pure/base/must.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/reading.h"

/* About ten million events. */
#define INPUT_BYTES_MAX (1024u * (size_t)MIB)
/* A file with so many bad events is the wrong file: its rest is not looked at. */
constexpr unsigned BAD_EVENTS_MAX = 1000;
/* Room for body, signature and headers. */
#define BUNDLE_OVERHEAD_BYTES (1u * KIB)

struct intake {
    const struct submit_input *input;
    struct command_error *error; /* of a definition that could not be read */
    uint32_t per_bundle;
    size_t bundle_bytes_max;
    struct batches batches;
    uint32_t capacity;
    size_t open_bytes; /* of the last batch */
    uint64_t n_events, n_bad;
    char bad[400]; /* the first, as it follows the file's name */
};

static struct batch *open_batch(struct intake *intake)
{
    if (intake->batches.n == intake->capacity) {
        intake->capacity = intake->capacity == 0 ? 256 : intake->capacity * 2;
        intake->batches.list =
            mem_resize(intake->batches.list, sizeof(struct batch) * intake->capacity);
    }
    MUST(intake->batches.list != nullptr);
    struct batch *batch = &intake->batches.list[intake->batches.n++];
    *batch = (struct batch){0};
    intake->open_bytes = 0;
    return batch;
}

static bool fits(const struct intake *intake, const struct batch *batch,
                 const struct apm2_event *event)
{
    return batch->n_events < intake->per_bundle &&
           intake->open_bytes + apm2_event_size(event) + BUNDLE_OVERHEAD_BYTES <=
               intake->bundle_bytes_max &&
           strcmp(apm2_event_namespace(batch->events[0].event), apm2_event_namespace(event)) == 0;
}

static void note_bad(struct intake *intake, const struct json_part *part, const char *why)
{
    if (intake->n_bad++ == 0)
        (void)snprintf(intake->bad, sizeof(intake->bad), ", line %llu: %s",
                       (unsigned long long)part->line, why);
}

/* Replaces `why` only if the event is a step whose definition was missing, and cannot be had. */
static bool learn_type(struct intake *intake, struct span event, struct apm2_error_detail *why)
{
    const struct submit_input *input = intake->input;
    char *text = apm2_event_needs_type(input->chain, (const char *)event.data, event.size);
    json_t *args = text != nullptr ? json_loads(text, 0, nullptr) : nullptr;
    json_t *body = args != nullptr
                       ? read_answer(input->target, "definitions", json_incref(args), intake->error)
                       : nullptr;
    bool is_learnt = false;

    if (body != nullptr) {
        char *answer = json_dumps(body, JSON_COMPACT);
        is_learnt =
            apm2_cluster_learn_type(input->chain, json_text(args, "namespace"), answer, why);
        free(answer);
    }
    json_decref(body);
    json_decref(args);
    free(text);
    return is_learnt;
}

static void take_event(struct intake *intake, const struct json_part *part)
{
    struct apm2_event *event = nullptr;
    struct apm2_error_detail why;
    const char *text = (const char *)part->text.data;
    struct apm2_cluster *chain = intake->input->chain;

    if (!apm2_event_new(chain, text, part->text.size, &event, &why) &&
        !(learn_type(intake, part->text, &why) &&
          apm2_event_new(chain, text, part->text.size, &event, &why))) {
        note_bad(intake, part, why.text);
        return;
    }
    uint32_t n = intake->batches.n;
    struct batch *batch = n > 0 ? &intake->batches.list[n - 1] : nullptr;
    if (batch == nullptr || !fits(intake, batch, event))
        batch = open_batch(intake);
    batch->events = mem_resize(batch->events, (batch->n_events + 1) * sizeof(*batch->events));
    batch->events[batch->n_events++] = (struct batch_event){event, part->line};
    intake->open_bytes += apm2_event_size(event);
}

static enum apm_err read_events(struct intake *intake, const char *name, struct span text,
                                struct command_error *error)
{
    struct json_split split = {.rest = text};
    struct json_part part;
    bool is_line_by_line = true;

    for (uint64_t last_line = 0; intake->n_bad < BAD_EVENTS_MAX && json_split_next(&split, &part);
         last_line = part.line) {
        intake->n_events++;
        is_line_by_line =
            is_line_by_line && part.line > last_line && part.line == (uint64_t)split.line + 1;
        take_event(intake, &part);
        if (error->err != APM_OK)
            return error->err;
    }
    if (intake->n_bad > 0) {
        (void)command_fail(error, APM_ERR_BAD_INPUT, "%s%s", name, intake->bad);
        command_hint(error, "correct the file: nothing was sent; %llu of %-s%llu %s %s bad",
                     (unsigned long long)intake->n_bad,
                     intake->n_bad == BAD_EVENTS_MAX ? "the first " : "",
                     (unsigned long long)intake->n_events, is_line_by_line ? "lines" : "events",
                     intake->n_bad == 1 ? "is" : "are");
        return APM_ERR_BAD_INPUT;
    }
    if (split.flaw.text[0] != 0) {
        (void)command_fail(error, APM_ERR_BAD_INPUT, "%s: %s", name, split.flaw.text);
        command_hint(error, "correct the file: nothing was sent");
        return APM_ERR_BAD_INPUT;
    }
    return intake->n_events > 0
               ? APM_OK
               : command_fail(error, APM_ERR_BAD_INPUT, "%s holds no events", name);
}

enum apm_err submit_input_read(const struct submit_input *input, struct batches *ret_batches,
                               struct command_error *ret_error)
{
    const struct apm2_limits limits = apm2_cluster_limits(input->chain);
    const uint32_t per_bundle = input->per_bundle;
    const char *path = input->path;
    struct intake intake = {
        .input = input,
        .error = ret_error,
        .per_bundle =
            per_bundle < limits.bundle_events_max ? per_bundle : (uint32_t)limits.bundle_events_max,
        .bundle_bytes_max = limits.bundle_bytes_max,
    };
    struct error_detail detail = {""};
    struct buf text;
    enum apm_err err = text_file_read(path, INPUT_BYTES_MAX, TEXT_FILE_DASH, &text, &detail);

    if (err == APM_ERR_NOT_FOUND)
        return command_fail(ret_error, err,
                            "%s: No such file or directory (\"-\" reads standard input)", path);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    *ret_error = (struct command_error){0};
    err = read_events(&intake, text_file_name(path), buf_span(&text), ret_error);
    buf_release(&text);
    if (err != APM_OK) {
        batches_release(&intake.batches);
        return err;
    }
    *ret_batches = intake.batches;
    return APM_OK;
}
