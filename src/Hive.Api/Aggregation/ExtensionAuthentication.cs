using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Authentication;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Primitives;

namespace Hive.Api.Aggregation;

/// <summary>
/// Tells extension servers which clients to trust. Maintains the ConfigMap
/// <c>extension-apiserver-authentication</c>, with the cluster's authority and the names of the
/// queens. Each queen adds its own name.
/// </summary>
public sealed class ExtensionAuthentication(ObjectStorage storage, ObjectWriter writer, TlsIdentity tls, ICertificateSigner signer)
{
    private const string Space = "kube-system", MapName = "extension-apiserver-authentication", Names = "requestheader-allowed-names";

    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookForRenewalEvery = TimeSpan.FromMinutes(1);

    private static WriteIntent Intent => WriteIntent.OfServer(new Caller("system:aggregator", [Caller.Masters]), "hive-aggregator");

    /// <summary>Writes the ConfigMap at the start, and after each renewal of the authority.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            string written = signer.AuthorityPem;

            // In a new cluster, the namespace does not exist yet.
            while (await EnsureMapAsync(run.Cancellation) is { } error)
            {
                run.FailIfRefused(error);
                await run.PauseAsync(TryAgainAfter);
            }
            while (signer.AuthorityPem == written) await run.PauseAsync(LookForRenewalEvery);
        }
    }

    private async Task<StatusError?> EnsureMapAsync(CancellationToken cancellation)
    {
        if (storage.Find<ConfigMap>(storage.Local, Space, MapName) is not { } present)
        {
            var made = new ConfigMap { Metadata = new ObjectMeta { Name = MapName, Namespace = Space }, Data = Complete(StringMap.Empty) };
            return (await writer.CreateAsync(KindOf<ConfigMap>.Definition, made, Intent, cancellation)).Error;
        }
        if (Complete(present.Value.Data).Equals(present.Value.Data)) return null;
        return (await writer.UpdateAsync(KindOf<ConfigMap>.Definition, Space, MapName, "", Intent,
            current => ((ConfigMap)current) with { Data = Complete(((ConfigMap)current).Data) }, cancellation)).Error;
    }

    private StringMap Complete(StringMap data)
    {
        SortedSet<string> names = [.. NamesIn(data.Get(Names)), CertificateNames.Of(tls.Own.Current).CommonName];
        string authorityPem = signer.AuthorityPem;
        return data
            .With("client-ca-file", authorityPem)
            .With("requestheader-client-ca-file", authorityPem)
            .With(Names, new JsonArray([.. names.Select(name => (JsonNode)name)]).ToJsonString())
            .With("requestheader-username-headers", """["X-Remote-User"]""")
            .With("requestheader-uid-headers", """["X-Remote-Uid"]""")
            .With("requestheader-group-headers", """["X-Remote-Group"]""")
            .With("requestheader-extra-headers-prefix", """["X-Remote-Extra-"]""");
    }

    private static IEnumerable<string> NamesIn(string? list)
    {
        try
        {
            return list is null ? [] : (DeepJson.Parse(list) as JsonArray ?? []).Select(name => $"{name}");
        }
        catch (JsonException)
        {
            // Another client changed the key.
            return [];
        }
    }
}
