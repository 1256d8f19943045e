#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "services/cli/front/top_text.h"
#include "services/cli/line/say.h"
#include "services/cli/line/terminal.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

#define SCREEN_BYTES_MAX (256u * KIB)
constexpr unsigned COLUMNS_DEFAULT = 110;
constexpr int PAUSE_S = 2;

static bool is_utf8(void)
{
    static const char *const names[] = {"LC_ALL", "LC_CTYPE", "LANG"};

    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        const char *value = getenv(names[i]);
        if (value != nullptr && value[0] != 0)
            return strstr(value, "UTF-8") != nullptr || strstr(value, "utf8") != nullptr;
    }
    return false;
}

static uint32_t columns(void)
{
    struct winsize size;

    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
        return COLUMNS_DEFAULT;
    return size.ws_col;
}

/* Moves to the top, prints the screen, and clears the rest. */
static void draw(const struct invocation *invocation, const json_t *overview, bool is_live)
{
    const struct top_style style = {say_has_colour(invocation), is_utf8(), columns()};
    struct buf text;

    buf_init(&text, SCREEN_BYTES_MAX);
    top_text(overview, &style, &text);
    if (is_live)
        terminal_clear();
    (void)fwrite(text.data, 1, text.size, stdout);
    (void)fflush(stdout);
    buf_release(&text);
}

static enum apm_err look(const struct target *target, json_t **ret_overview,
                         struct command_error *ret_error)
{
    enum apm_err err =
        ask_service(target, &(struct request){.service = "metrics-exporter", .verb = "overview"},
                    ret_overview, ret_error);
    if (err == APM_ERR_UNREACHABLE)
        command_hint(ret_error, "apm2 consensus status asks consensus itself");
    return err;
}

/* Continues while no service answers, because that is when it is needed. */
static void watch(const struct invocation *invocation)
{
    for (;;) {
        struct command_error error = {0};
        json_t *overview = nullptr;
        if (look(&invocation->target, &overview, &error) == APM_OK)
            draw(invocation, overview, true);
        else
            (void)say_error(invocation, &error);
        json_decref(overview);
        clock_sleep_ms(PAUSE_S * UINT64_C(1000));
    }
}

int cmd_top(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *overview = nullptr;
    bool is_json = say_is_json(invocation);

    if (!is_json && !has_option(invocation, OPTION_once) && isatty(STDOUT_FILENO) == 1)
        watch(invocation);
    if (look(&invocation->target, &overview, &error) != APM_OK)
        return say_error(invocation, &error);
    if (is_json)
        output_json(overview);
    else
        draw(invocation, overview, false);
    bool is_healthy = strcmp(json_text(overview, "health"), "healthy") == 0;
    json_decref(overview);
    return is_healthy ? 0 : apm_err_exit(APM_ERR_UNHEALTHY);
}
