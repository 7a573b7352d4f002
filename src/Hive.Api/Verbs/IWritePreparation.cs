using Hive.Admission;
using Hive.Api.Http;

namespace Hive.Api.Verbs;

/// <summary>Work that comes between the admission of a write and its first attempt to commit. It cannot refuse the write.</summary>
internal interface IWritePreparation
{
    ValueTask PrepareAsync(AdmissionCall call, WriteIntent intent, CancellationToken cancellation);
}
