namespace Hive.Api.Authentication.Oidc;

/// <summary>The cluster's secret at the provider, as <c>kubectl create secret --from-file</c> stores it.</summary>
internal static class ClientSecret
{
    public const string Undecodable = $"{LoginEndpoint.SecretKey} of the Secret {LoginEndpoint.SecretName}: {UserText.WrongEncoding}";

    /// <summary>False if the bytes are no text. OAuth has no form for such a secret.</summary>
    /// <param name="secret">Null for a client without a secret.</param>
    public static bool TryRead(ReadOnlySpan<byte> stored, out string? secret)
    {
        var text = UserText.Decode(stored);
        secret = stored.IsEmpty ? null : text.Text.Trim();
        return text.IsExact;
    }
}
