/*
 * verify_pipe GENESIS - verifies one proof after the other.
 *
 * Each request on standard input is a line "SIZE MIN_EPOCH NONCE" and SIZE bytes. The nonce may be
 * empty. Each answer is one line of JSON.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/proof/proof.h"
#include "common/pure/base/must.h"

static void answer(char *line, const struct genesis *genesis)
{
    size_t size = strtoull(line, &line, 10);
    struct proof_demands demands = {.min_epoch = strtoull(line, &line, 10)};
    uint8_t *text = mem_new(1, size);

    line[strcspn(line, "\n")] = 0;
    demands.nonce = line[1] != 0 ? line + 1 : nullptr;
    MUST(fread(text, 1, size, stdin) == size);
    json_t *report = proof_verify(span_of(text, size), genesis, &demands);
    MUST(json_dumpf(report, stdout, JSON_COMPACT) == 0 && putchar('\n') != EOF);
    MUST(fflush(stdout) == 0);
    json_decref(report);
    free(text);
}

int main(int argc, char **argv)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    char line[256];

    MUST(argc == 2 && sodium_init() >= 0);
    if (genesis_read_as_client(argv[1], &genesis, &detail) != APM_OK) {
        (void)fprintf(stderr, "verify_pipe: %s\n", detail.text);
        return 1;
    }
    while (fgets(line, sizeof(line), stdin) != nullptr)
        answer(line, genesis);
    genesis_destroy(&genesis);
    return 0;
}
