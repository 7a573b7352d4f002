using System.Text;
using System.Text.Json.Nodes;
using Hive.Drone.Contracts;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Gets from the queens what a call to a CSI driver needs. Each method throws <see cref="VolumeException"/>.</summary>
internal sealed class CsiInputs(IQueenLink link, DroneOptions options)
{
    public const string Tokens = Key + "serviceAccount.tokens";
    private const string Key = "csi.storage.k8s.io/";
    private const long UsualTokenSeconds = 3_600;
    private static readonly TimeSpan AttachPatience = TimeSpan.FromSeconds(15), AttachPause = TimeSpan.FromMilliseconds(250);
    private readonly TokenKeeper _tokens = new(link, options.Clock);

    /// <summary>Null for a driver without a CSIDriver object, which gets the defaults.</summary>
    public async Task<CSIDriverSpec?> RulesAsync(string driver, CancellationToken cancellation) =>
        await link.GetDriverAsync(driver, cancellation) is { Fate: not LinkFate.NotFound } answer
            ? VolumeException.Demand(answer, $"csidriver \"{driver}\"").Spec
            : null;

    /// <summary>Waits a short time for the attachment, and returns what its attacher has noted.</summary>
    public async Task<Dictionary<string, string>> AttachmentAsync(CsiMount mount, CancellationToken cancellation)
    {
        if (!mount.IsAttached) return [];
        string name = CsiNames.Attachment(mount.Driver, mount.Handle, options.NodeName);
        for (long begun = options.Clock.GetTimestamp(); ; await Task.Delay(AttachPause, options.Clock, cancellation))
        {
            LinkAnswer<VolumeAttachment> answer = await link.GetAttachmentAsync(name, cancellation);
            if (answer.Value is { Status.Attached: true, Metadata.DeletionTimestamp: null } attached)
            {
                return attached.Status.AttachmentMetadata.ToDictionary();
            }
            if (answer.Value?.Status.AttachError is { } error) throw new VolumeException($"the volume cannot be attached: {error.Message}");
            if (options.Clock.GetElapsedTime(begun) < AttachPatience) continue;
            throw new VolumeException(answer.Fate == LinkFate.Unreachable ? $"volumeattachment \"{name}\": {answer.Problem}"
                : answer.Ok ? $"the volume is not attached yet; check that the attacher of {mount.Driver} runs"
                : "the volume is still attached to another node; see `kubectl get volumeattachments`");
        }
    }

    public async Task<Dictionary<string, string>> SecretAsync(SecretReference? wanted, CancellationToken cancellation) => wanted is null
        ? []
        : VolumeException.Demand(await link.GetSecretAsync(wanted.Namespace, wanted.Name, cancellation), $"secret \"{wanted.Name}\"")
            .Data.ToDictionary(item => item.Key, item => Encoding.UTF8.GetString(item.Value.Span));

    /// <summary>The volume's attributes, with the facts about the pod and the tokens that the driver asks for.</summary>
    public async Task<Dictionary<string, string>> AttributesAsync(
        Pod pod, CsiVolume volume, CSIDriverSpec? rules, CancellationToken cancellation)
    {
        var attributes = volume.Source.VolumeAttributes.ToDictionary();
        if (rules?.PodInfoOnMount == true)
        {
            attributes[Key + "pod.name"] = pod.Name;
            attributes[Key + "pod.namespace"] = pod.Namespace;
            attributes[Key + "pod.uid"] = pod.Metadata.Uid;
            attributes[Key + "serviceAccount.name"] = pod.Spec.ServiceAccountName;
            attributes[Key + "ephemeral"] = volume.IsInline ? "true" : "false";
        }
        var tokens = new JsonObject();
        foreach (DriverTokenRequest request in rules?.TokenRequests ?? [])
        {
            long seconds = request.ExpirationSeconds ?? UsualTokenSeconds;
            string token = VolumeException.Demand(await _tokens.GetAsync(pod, request.Audience, seconds, cancellation),
                "the driver's token");
            Time expires = Time.From(_tokens.ExpiryOf(pod, request.Audience, seconds));
            tokens[request.Audience] = new JsonObject { ["token"] = token, ["expirationTimestamp"] = expires.ToString() };
        }
        if (tokens.Count > 0) attributes[Tokens] = tokens.ToJsonString();
        return attributes;
    }

    public void Forget(PodUid pod) => _tokens.Forget(pod);
}
