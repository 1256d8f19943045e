/* differential [--seed N] [--cases N] [--signatures N]: see README.md. */
#include "tests/signature/differential.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>

#include "common/platform/signature/sig_check.h"
#include "common/pure/base/must.h"

constexpr unsigned PROGRESS_STEPS = 10;
constexpr unsigned QUIET_CASES_MAX = 1000000;

struct plan {
    uint64_t seed, cases, signatures;
};

struct kind {
    const char *name;
    void (*run)(struct trial *trial);
    uint64_t n;
    bool has_verdicts;
};

[[noreturn]] void trial_fail(const struct trial *trial, const char *condition)
{
    printf("differential: seed %" PRIu64 ", %s case %" PRIu64 ": FAILED: %s\n0 passed, 1 failed\n",
           trial->seed, trial->kind, trial->number, condition);
    exit(EXIT_FAILURE);
}

static bool read_number(const char *text, uint64_t *ret_number)
{
    char *end;

    errno = 0;
    *ret_number = strtoull(text, &end, 10);
    return errno == 0 && *text >= '0' && *text <= '9' && *end == 0;
}

static bool read_plan(int argc, char **argv, struct plan *plan)
{
    for (int i = 1; i < argc; i += 2) {
        uint64_t *number = strcmp(argv[i], "--seed") == 0         ? &plan->seed
                           : strcmp(argv[i], "--cases") == 0      ? &plan->cases
                           : strcmp(argv[i], "--signatures") == 0 ? &plan->signatures
                                                                  : nullptr;
        if (number == nullptr || i + 1 == argc || !read_number(argv[i + 1], number))
            return false;
    }
    return plan->signatures <= plan->cases;
}

static void open_trial(struct trial *trial, uint64_t seed)
{
    trial->seed = seed;
    forge_init(&trial->forge, seed);
    trial->n_paths = sig_check_best_path() == FIELD_MULX ? 2 : 1;
    for (unsigned path = 0; path < trial->n_paths; path++) {
        ed25519_base_init(path, &trial->bases[path]);
        for (enum ed25519_size size = 0; size < ED25519_SIZES; size++) {
            trial->tables[path][size] =
                aligned_alloc(alignof(struct ed25519_table), ed25519_table_bytes(size));
            MUST(trial->tables[path][size] != nullptr);
        }
    }
    trial->context = BN_CTX_new();
    BN_CTX_start(trial->context);
    trial->prime = BN_CTX_get(trial->context);
    trial->a = BN_CTX_get(trial->context);
    trial->b = BN_CTX_get(trial->context);
    trial->result = BN_CTX_get(trial->context);
    MUST(trial->result != nullptr && BN_set_bit(trial->prime, 255) &&
         BN_sub_word(trial->prime, 19));
}

static void run_kind(struct trial *trial, const struct kind *kind, uint64_t stream)
{
    trial->kind = kind->name;
    trial->n_accepted = 0;
    /* A kind's cases do not depend on how many there are of the other kinds. */
    trial->forge.state = trial->seed << 44 ^ stream << 40;
    for (trial->number = 0; trial->number < kind->n; trial->number++) {
        kind->run(trial);
        if (kind->n > QUIET_CASES_MAX && (trial->number + 1) % (kind->n / PROGRESS_STEPS) == 0)
            printf("%s: %" PRIu64 " of %" PRIu64 "\n", kind->name, trial->number + 1, kind->n);
    }
    printf("%s: %" PRIu64 " cases agree", kind->name, kind->n);
    if (kind->has_verdicts)
        printf(", %" PRIu64 " of them accepted", trial->n_accepted);
    printf("\n");
    /* Agreement means little if nearly all cases have the same verdict. */
    if (kind->has_verdicts && kind->n >= 500)
        EXPECT(trial, trial->n_accepted > kind->n / 10 && trial->n_accepted < kind->n / 10 * 9);
}

int main(int argc, char **argv)
{
    static struct trial trial;
    struct plan plan = {.seed = 1, .cases = 100000, .signatures = 2000};

    if (!read_plan(argc, argv, &plan)) {
        fprintf(stderr, "usage: differential [--seed N] [--cases N] [--signatures N]\n"
                        "The cases include the signatures.\n");
        return 64;
    }
    MUST(sodium_init() >= 0 && setvbuf(stdout, nullptr, _IOLBF, 0) == 0);
    const uint64_t rest = plan.cases - plan.signatures;
    const uint64_t large = rest / 10, small = rest / 200;
    const struct kind kinds[] = {
        {"arithmetic", arithmetic_case, rest - 2 * large - 2 * small, false},
        {"inversion", inversion_case, large, false},
        {"screening", screening_case, large, true},
        {"point", point_case, small, true},
        {"scalar", scalar_case, small, true},
        {"signature", signature_case, plan.signatures, true},
    };
    open_trial(&trial, plan.seed);
    printf("seed %" PRIu64 ", libsodium %s, paths: portable%s\n", plan.seed,
           sodium_version_string(), trial.n_paths > 1 ? " and mulx" : " only");
    for (size_t i = 0; i < N_ELEMENTS(kinds); i++)
        run_kind(&trial, &kinds[i], i);
    BN_CTX_end(trial.context);
    BN_CTX_free(trial.context);
    printf("%zu passed, 0 failed\n", N_ELEMENTS(kinds));
    return EXIT_SUCCESS;
}
