#include "services/cli/front/watch_command.h"

#include <poll.h>
#include <stdio.h>

#include "common/platform/os/mem.h"
#include "services/cli/front/watch_text.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/say.h"

struct printer {
    bool is_json, shows_party;
    size_t unflushed_bytes;
};

static char *format(void *context, const struct apm2_item *item)
{
    const struct printer *printer = context;
    return printer->is_json ? mem_strdup(item->json) : watch_text(item, printer->shows_party);
}

/* A watch of a quiet resource would not notice until its next line. */
static bool has_lost_reader(void)
{
    struct pollfd out = {.fd = STDOUT_FILENO};

    return poll(&out, 1, 0) > 0 && (out.revents & (POLLERR | POLLHUP)) != 0;
}

static bool flush(void *context)
{
    struct printer *printer = context;

    printer->unflushed_bytes = 0;
    return fflush(stdout) == 0 && !has_lost_reader();
}

/* stdio would end a write in the middle of a line. */
static bool print_line(void *context, const char *line)
{
    struct printer *printer = context;
    const size_t size = strlen(line) + 1;

    if (printer->unflushed_bytes + size >= PIPE_BUF)
        (void)flush(printer);
    (void)puts(line);
    printer->unflushed_bytes += size;
    return ferror(stdout) == 0;
}

int watch_command_run(const struct invocation *invocation, const struct watch_request *given)
{
    const struct option_values types = option_values(invocation, OPTION_type);
    struct printer printer = {say_is_json(invocation), has_option(invocation, OPTION_party), 0};
    struct watch_request request = *given;
    struct command_error error = {0};

    if (has_option(invocation, OPTION_from))
        request.from = invocation->option[OPTION_from];
    request.types = option_words(&types);
    request.ends_at_newest =
        invocation->command->options(OPTION_follow) && !has_option(invocation, OPTION_follow);
    request.names_party = printer.shows_party;
    request.names_subjects = !printer.is_json;
    if (watch_run(&invocation->target, &request,
                  &(struct watch_sink){&printer, format, print_line, flush}, &error) != APM_OK)
        return say_error(invocation, &error);
    return 0;
}
