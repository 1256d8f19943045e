/* The nodes' log lines go into the trace, and a failed MUST is a violation. */
#include <inttypes.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/log.h"
#include "tests/whole/checkers/nodes.h"
#include "tests/whole/checkers/retention.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/wrap.h"

constexpr unsigned HEX_BYTES_SHOWN = 4;

static void put_field(struct buf *line, const struct log_field *field)
{
    buf_printf(line, " %s=", field->key);
    switch (field->kind) {
    case LOG_U64:
        buf_printf(line, "%" PRIu64, field->u64);
        break;
    case LOG_I64:
        buf_printf(line, "%" PRId64, field->i64);
        break;
    case LOG_F64:
        buf_printf(line, "%g", field->f64);
        break;
    case LOG_BOOL:
        buf_text(line, field->boolean ? "true" : "false");
        break;
    case LOG_TEXT:
        buf_append_span(line, field->bytes);
        break;
    case LOG_HEX:
        buf_hex(line, span_of(field->bytes.data, least(field->bytes.size, HEX_BYTES_SHOWN)));
        break;
    case LOG_END:
        break;
    }
}

WRAP(void, log_outlast_disk, void)
{
}

WRAP(void, log_write, enum log_level level, const char *event, const struct log_field *fields)
{
    struct buf line;

    trace_count("log", event);
    if (strcmp(event, "observing") == 0)
        site_of(this_host())->is_observing = true;
    if (strcmp(event, "state_installed") == 0)
        note_taken_state(site_of(this_host()), fields[0].u64);
    if (strcmp(event, "peer_struck") == 0)
        check_strike(fields);
    if (trace_level == TRACE_NOTHING)
        return;
    buf_init(&line, 4 * KIB);
    for (; fields->kind != LOG_END; fields++)
        if (strcmp(fields->key, "meaning") != 0)
            put_field(&line, fields);
    trace("log %s%s", event, buf_str(&line));
    buf_release(&line);
}

WRAP(void, must_fail, const char *condition, const char *file, int line)
{
    violation("no abort", "%s:%d: MUST(%s)", file, line, condition);
}
