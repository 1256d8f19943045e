/* differential: feeds random events to authority/ and to the model, and shrinks a difference. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/pure/base/must.h"
#include "tests/oracle/script.h"

/* A script that needs so much processor time has a loop without an end. */
constexpr unsigned SCRIPT_SECONDS_MAX = 30;

static const char usage[] = "usage: differential [OPTION ...]\n"
                            "  --seed N       the first seed (1)\n"
                            "  --seeds N      how many to run (1)\n"
                            "  --rivals       skips the seeds without rival companies\n"
                            "  --keep-going   goes on after a seed has failed\n"
                            "  --no-shrink    prints only the difference, and not its events\n"
                            "  --trace        prints all events\n"
                            "  --counts       prints how often each event had each outcome\n";

struct options {
    uint64_t seed, n_seeds;
    bool needs_rivals, keeps_going, skips_shrinking, traces, shows_counts;
};

/* Shared with the process that plays a script. */
static struct result {
    struct reach reach;
    char difference[2048];
} *result;

static bool read_number(const char *text, uint64_t *ret_number)
{
    if (text == nullptr || text[0] == 0 || text[strspn(text, "0123456789")] != 0)
        return false;
    *ret_number = strtoull(text, nullptr, 10);
    return true;
}

static bool read_options(char **word, struct options *options)
{
    for (; *word != nullptr; word++) {
        uint64_t *number = strcmp(*word, "--seed") == 0    ? &options->seed
                           : strcmp(*word, "--seeds") == 0 ? &options->n_seeds
                                                           : nullptr;
        bool *flag = strcmp(*word, "--keep-going") == 0  ? &options->keeps_going
                     : strcmp(*word, "--rivals") == 0    ? &options->needs_rivals
                     : strcmp(*word, "--no-shrink") == 0 ? &options->skips_shrinking
                     : strcmp(*word, "--trace") == 0     ? &options->traces
                     : strcmp(*word, "--counts") == 0    ? &options->shows_counts
                                                         : nullptr;
        if (flag != nullptr)
            *flag = true;
        else if (number == nullptr || !read_number(*++word, number))
            return false;
    }
    return options->n_seeds > 0;
}

static bool fails(const struct script *script, bool traces)
{
    const pid_t child = fork();
    int status = 0;

    if (child == 0) {
        (void)setrlimit(RLIMIT_CPU, &(struct rlimit){SCRIPT_SECONDS_MAX, SCRIPT_SECONDS_MAX + 1});
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        if (!traces)
            (void)close(STDERR_FILENO);
        const char *difference = script_play(script, traces, &result->reach);
        (void)snprintf(result->difference, sizeof(result->difference), "%s",
                       difference != nullptr ? difference : "");
        exit(difference != nullptr);
    }
    MUST(child > 0 && waitpid(child, &status, 0) == child);
    if (WIFSIGNALED(status))
        (void)snprintf(result->difference, sizeof(result->difference), "%s",
                       strsignal(WTERMSIG(status)));
    return status != 0;
}

static bool can_do_without(struct script *script, uint32_t first, uint32_t n)
{
    struct script shorter = *script;

    shorter.n_moves -= n;
    memmove(&shorter.moves[first], &shorter.moves[first + n],
            (shorter.n_moves - first) * sizeof(struct move));
    if (!fails(&shorter, false))
        return false;
    *script = shorter;
    return true;
}

/* Leaves out ever shorter runs of moves, and then thins out crowds, while the script still fails.
 */
static void shrink(struct script *script)
{
    for (uint32_t n_before = 0; n_before != script->n_moves;) {
        n_before = script->n_moves;
        for (uint32_t n = n_before / 2; n > 0; n /= 2)
            for (uint32_t end = script->n_moves; end >= n; end -= n)
                (void)can_do_without(script, end - n, n);
    }
    for (struct move *move = script->moves; move < script->moves + script->n_moves; move++) {
        for (uint32_t n = move->n_rounds; n > 0; n /= 2) {
            const uint32_t n_before = move->n_rounds;
            move->n_rounds -= n < n_before ? n : n_before;
            if (!fails(script, false))
                move->n_rounds = n_before;
        }
    }
}

static void print_counts(void)
{
    for (enum event_type type = 0; type <= EVENT_NONE; type++)
        for (uint32_t code = 0; code <= UINT8_MAX; code++)
            if (result->reach.n[type][code] > 0)
                printf("%9" PRIu64 " %s %s\n", result->reach.n[type][code],
                       type != EVENT_NONE ? event_info(type)->name : "(step)",
                       outcome_name((uint8_t)code));
}

int main(int argc, char **argv)
{
    static struct script script;
    struct options options = {.seed = 1, .n_seeds = 1};
    uint64_t n_run = 0, n_failed = 0;

    if (argc == 0 || !read_options(argv + 1, &options)) {
        (void)fputs(usage, stderr);
        return 64;
    }
    result =
        mmap(nullptr, sizeof(*result), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    MUST(result != MAP_FAILED && setvbuf(stdout, nullptr, _IOLBF, 0) == 0);
    for (uint64_t i = 0; i < options.n_seeds && (n_failed == 0 || options.keeps_going); i++) {
        script_draw(options.seed + i, &script);
        if (options.needs_rivals && script.flavour.joint != JOINT_RIVALS)
            continue;
        n_run++;
        if (!fails(&script, options.traces))
            continue;
        n_failed++;
        if (!options.skips_shrinking && !options.traces) {
            shrink(&script);
            (void)fails(&script, true);
        }
        printf("FAILED seed %" PRIu64 ": %s\n", options.seed + i, result->difference);
    }
    if (options.shows_counts)
        print_counts();
    printf("%" PRIu64 " passed, %" PRIu64 " failed\n", n_run - n_failed, n_failed);
    return n_failed > 0;
}
