#include "tests/unit/common/platform/os/importer.h"

#include <unistd.h>

static pid_t (*volatile pointer)(void) = getppid;

const void *importer_address(void)
{
    return "inside the library";
}

int importer_call(void)
{
    return getppid();
}

int importer_call_pointer(void)
{
    return pointer();
}
