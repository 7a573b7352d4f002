using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Queen;
using Hive.Standby;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Standby;

/// <summary>The parts of a queen that the class <c>standby</c> uses.</summary>
internal sealed record StandbyServices(
    IQueen Queen, ObjectStorage Storage, StoreClient Store, ObjectRemover Remover, IStandbyDrones Drones, TimeProvider Time, ILogger Log)
{
    public StandbyMutant Mutant { get; init; }
}
