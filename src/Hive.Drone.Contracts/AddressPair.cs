namespace Hive.Drone.Contracts;

/// <summary>The addresses of a pod or node: one, or one of each address family (dual stack).</summary>
/// <param name="Primary">Empty if there is no address.</param>
/// <param name="Secondary">Empty if there is only one.</param>
public readonly record struct AddressPair(string Primary, string Secondary = "")
{
    public IEnumerable<string> All => new[] { Primary, Secondary }.Where(address => address.Length > 0);

    public static implicit operator AddressPair(string address) => new(address);

    /// <summary>As Kubernetes shows <c>status.podIPs</c> to containers.</summary>
    public override string ToString() => string.Join(',', All);
}
