#include "common/pure/proof/proof_verdict.h"

#define ROW(name, text) {#name, text},
static const struct {
    const char *name, *text;
} rows[] = {PROOF_VERDICTS(ROW)};
#undef ROW

const char *proof_verdict_name(enum proof_verdict verdict)
{
    return rows[verdict].name;
}

const char *proof_verdict_text(enum proof_verdict verdict)
{
    return rows[verdict].text;
}
