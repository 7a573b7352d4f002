namespace Hive.Client.Connections;

/// <summary>Sends HTTP requests to the queens. <see cref="ClientHandlers.Create"/> makes it.</summary>
public sealed class QueenHandler : DelegatingHandler
{
    private readonly Func<SocketsHttpHandler> _createSockets;

    internal QueenHandler(HttpMessageHandler inner, Func<SocketsHttpHandler> createSockets) : base(inner) => _createSockets = createSockets;

    /// <summary>A separate handler with the same credentials, which the caller must dispose.</summary>
    [Obsolete("Use the handler as an HttpMessageHandler. A SocketsHttpHandler keeps its connections after a certificate was renewed.")]
    public static implicit operator SocketsHttpHandler(QueenHandler handler) => handler._createSockets();
}
