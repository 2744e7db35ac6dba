{{- include "hearth.extraObjects" . }}
