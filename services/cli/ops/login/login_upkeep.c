#include "services/cli/ops/login/login_upkeep.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/login/login_plan.h"

/* Block time and this host's clock differ a little. */
constexpr unsigned CLOCK_SLACK_MS = 2000;

bool login_is_cut_short(const struct login_wish *wish, uint64_t end_ms)
{
    return end_ms + CLOCK_SLACK_MS < wish->planned_end_ms;
}

const char *login_end_cause(const struct login_wish *wish, const json_t *login, uint64_t end_ms)
{
    if (login_is_cut_short(wish, end_ms))
        return json_u64(login, "life_ms") != 0
                   ? "its caller has been revoked, has ended or has not extended it"
                   : "it cannot outlast its caller's capability";
    if (wish->ttl_ms != 0)
        return "it has reached its --ttl";
    return wish->has_life_max
               ? "it has reached its caller's --login-max"
               : "it has reached gateway_login_ttl, and its caller has no --login-max";
}

/* The machine may be suspended meanwhile, so it looks at the wall clock now and then. */
static void sleep_until(uint64_t end_ms)
{
    for (uint64_t now_ms; (now_ms = clock_wall_ms()) < end_ms;)
        clock_sleep_ms(min_u64(end_ms - now_ms, 1000));
}

static void extend(struct login_wish *wish, const json_t *login, struct login_progress *progress)
{
    const bool had_failed = progress->has_failed;
    struct command_error error = {0};

    progress->has_failed =
        login_exchange_extend(wish, login, &progress->expires_ms, &error) != APM_OK;
    if (progress->has_failed == had_failed)
        return;
    if (progress->has_failed)
        tell_note("warning: the login ends in %llu s unless it can be extended: %s",
                  (unsigned long long)minus_u64(progress->expires_ms, clock_wall_ms()) / 1000,
                  error.message);
    else
        tell_note("note: the login has been extended after all");
}

void login_upkeep(struct login_wish *wish, const struct login_folder *folder, const json_t *login)
{
    struct login_progress progress = {json_u64(login, "expires_ms"), json_u64(login, "final_ms"),
                                      false};
    const uint64_t timeout_ms = wish->timeout_ms;

    for (;;) {
        const uint64_t now_ms = clock_wall_ms();
        const struct login_move move = login_plan_next(&progress, now_ms);
        sleep_until(now_ms + move.pause_ms);
        if (!move.extends)
            break;
        /* A silent gateway must leave time for the others. */
        wish->timeout_ms = min_u64(timeout_ms, minus_u64(progress.expires_ms, clock_wall_ms()) / 2);
        extend(wish, login, &progress);
        (void)login_folder_set_end(folder, progress.expires_ms);
    }

    tell_note("warning: the login is expiring, and its key will be refused: %s",
              login_end_cause(wish, login, progress.expires_ms));
}
