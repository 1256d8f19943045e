/* What libFuzzer calls. */
#include "tests/fuzz/fuzz.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

#include "common/pure/base/must.h"

/* libFuzzer's own limit is in wall time, which runs out when other work has the processor. */
constexpr int INPUT_CPU_SECONDS_MAX = 5;

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);
size_t LLVMFuzzerCustomMutator(uint8_t *bytes, size_t size, size_t capacity, unsigned seed);
size_t LLVMFuzzerMutate(uint8_t *bytes, size_t size, size_t capacity);

/* libFuzzer catches the abort, and saves the input. */
static void end_slow_input(int)
{
    static const char text[] = "ERROR: one input takes too much CPU time\n";

    (void)!write(STDERR_FILENO, text, sizeof(text) - 1);
    abort();
}

__attribute__((visibility("default"))) int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    (void)argc;
    (void)argv;
    MUST(sigaction(SIGPROF, &(struct sigaction){.sa_handler = end_slow_input}, nullptr) == 0);
    return 0;
}

__attribute__((visibility("default"))) int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const struct itimerval limit = {.it_value.tv_sec = INPUT_CPU_SECONDS_MAX};

    MUST(setitimer(ITIMER_PROF, &limit, nullptr) == 0);
    fuzz_run(span_of(bytes, size));
    return 0;
}

/* One mutation in four stays blind: what no encoder of ours writes must be met as well. */
__attribute__((visibility("default"))) size_t LLVMFuzzerCustomMutator(uint8_t *bytes, size_t size,
                                                                      size_t capacity,
                                                                      unsigned seed)
{
    if (fuzz_target.mutate == nullptr || seed % 4 == 0 || size > FUZZ_BYTES_MAX)
        return LLVMFuzzerMutate(bytes, size, capacity);

    uint8_t out[FUZZ_BYTES_MAX];
    struct fuzz_mutation mutation = {seed, LLVMFuzzerMutate};
    size_t room = capacity < sizeof(out) ? capacity : sizeof(out);
    size_t new_size = fuzz_target.mutate(&mutation, span_of(bytes, size), out, room);
    if (new_size == 0)
        return LLVMFuzzerMutate(bytes, size, capacity);
    memcpy(bytes, out, new_size);
    return new_size;
}
