namespace Hive.Compose;

/// <summary>Translates the user of a container, and what it may do.</summary>
internal static class Privileges
{
    public static void Translate(ServiceScope service)
    {
        string[] added = CapabilitiesOf(service, "cap_add"), dropped = CapabilitiesOf(service, "cap_drop");
        var context = new SecurityContext
        {
            Privileged = service["privileged"].IsOn() ? true : null,
            ReadOnlyRootFilesystem = service["read_only"].IsOn() ? true : null,
            Capabilities = added.Length + dropped.Length > 0 ? new() { Add = added, Drop = dropped } : null,
        };
        if (service["user"] is { Text.Length: > 0 } user) context = WithUser(service, context, user);
        context = service.Source.ItemsOf("security_opt").Aggregate(context, (known, option) => WithOption(service, known, option));
        if (context != new SecurityContext()) service.Container = service.Container with { SecurityContext = context };

        long[] groups = [.. service.Source.ItemsOf("group_add").Select(group => IdOf(group.Text) ?? throw NamedGroup(group))];
        Sysctl[] sysctls = [.. service.Source.EntriesOf("sysctls").Select(one => new Sysctl { Name = one.Key, Value = one.Text })];
        service.Pod = service.Pod with
        {
            HostPID = service["pid"]?.OneOf("host") is not null,
            HostIPC = service["ipc"]?.OneOf("host", "private", "shareable") == "host",
            SecurityContext = groups.Length + sysctls.Length > 0 ? new() { SupplementalGroups = groups, Sysctls = sysctls } : null,
        };
        if (service["sysctls"] is { } named) service.Remarks.Warn(named, "a node refuses unsafe ones, unless its drone allows them");
    }

    private static string[] CapabilitiesOf(ServiceScope service, string key) =>
        [.. service.Source.TextsOf(key).Select(name => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal))];

    private static SecurityContext WithUser(ServiceScope service, SecurityContext context, Element user)
    {
        string[] parts = user.Text.Split(':', 2);
        if (parts.Contains("")) throw user.Mistake("must have the form USER or USER:GROUP");
        context = context with { RunAsUser = IdOf(parts[0]), RunAsGroup = parts.Length == 2 ? IdOf(parts[1]) : null };
        if (context.RunAsUser is null) service.PodAnnotations = service.PodAnnotations.With(NamedUser.Annotation, parts[0]);
        if (parts.Length == 1 || context.RunAsGroup is not null) return context;
        if (parts[1] != parts[0]) throw NamedGroup(user);
        service.Remarks.Warn(user, "the group is the one that the image's /etc/passwd gives to this user");
        return context;
    }

    private static long? IdOf(string name) => name == "root" ? 0 : TypedValues.NumberIn(name);

    private static ComposeException NamedGroup(Element group) => group.Mistake("Hive needs the number of the group, not its name");

    private static SecurityContext WithOption(ServiceScope service, SecurityContext context, Element option)
    {
        if (option.Text.Split([':', '='], 2) is not ["label", "disable"]) return WithOption(context, option);
        service.Remarks.Warn(option, $"{option.Text} has no effect: the node decides the labels of SELinux");
        return context;
    }

    private static SecurityContext WithOption(SecurityContext context, Element option) => option.Text.Split([':', '='], 2) switch
    {
        ["no-new-privileges"] or ["no-new-privileges", "true"] => context with { AllowPrivilegeEscalation = false },
        ["no-new-privileges", "false"] => context,
        ["seccomp", "unconfined"] => context with { SeccompProfile = new() { Type = SeccompProfileType.Unconfined } },
        ["apparmor", "unconfined"] => context with { AppArmorProfile = new() { Type = AppArmorProfileType.Unconfined } },
        ["apparmor", var name] => context with
        {
            AppArmorProfile = new() { Type = AppArmorProfileType.Localhost, LocalhostProfile = name },
        },
        _ => throw option.Mistake($"Hive takes no-new-privileges, seccomp:unconfined and apparmor:PROFILE; not \"{option.Text}\""),
    };
}
