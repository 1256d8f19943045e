/*
 * apm2-anti-entropy: carries observations between the nodes in signed feeds, and fetches the
 * committed blocks that its node's consensus lacks.
 */
#include "services/anti-entropy/anti_entropy.h"

int main(int argc, char **argv)
{
    return service_main(&anti_entropy_service, argc, argv);
}
